// OpenSSL on a descriptor (tls_stream.h).
#include "net/socket/tls_stream.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <boost/asio/error.hpp>
#include <boost/asio/ssl/error.hpp>
#include <cerrno>
#include <cstdio>
#include <string>
#include <utility>

#include "model/assert.h"
#include "model/digest.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr size_t kRecordBytes = 16 * 1024;  // TLS's largest

// It crosses the network in the clear.
std::string identity_of_shared_key(const std::string& key) {
  return model::hex_of(model::view_of(model::hmac_sha256(key, "identity")));
}

const std::vector<std::string>& shared_keys_of(SSL* tls) {
  return *static_cast<const std::vector<std::string>*>(SSL_get_app_data(tls));
}

// OpenSSL takes a size of 0 for no key.
unsigned copy_shared_key(const std::string& key, unsigned char* to, unsigned room) {
  if (key.size() > room) return 0;
  std::ranges::copy(key, to);
  return static_cast<unsigned>(key.size());
}

unsigned offer_shared_key(SSL* tls, const char* /*hint*/, char* identity, unsigned identity_room, unsigned char* to,
                          unsigned room) {
  const std::string& key = shared_keys_of(tls).front();
  std::snprintf(identity, identity_room, "%s", identity_of_shared_key(key).c_str());
  return copy_shared_key(key, to, room);
}

unsigned find_shared_key(SSL* tls, const char* identity, unsigned char* to, unsigned room) {
  const std::vector<std::string>& keys = shared_keys_of(tls);
  const auto key = std::ranges::find(keys, std::string_view(identity), identity_of_shared_key);
  return key == keys.end() ? 0 : copy_shared_key(*key, to, room);
}

void use_shared_keys(SSL* tls, std::vector<std::string>& keys) {
  static constexpr unsigned char kSessionContext[] = "stator";  // required of a server that also verifies certificates
  // Keys from these callbacks work only with SHA-256.
  const bool done = SSL_set_min_proto_version(tls, TLS1_3_VERSION) == 1 && SSL_set_app_data(tls, &keys) == 1 &&
                    SSL_set_ciphersuites(tls, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256") == 1 &&
                    SSL_set_session_id_context(tls, kSessionContext, sizeof kSessionContext) == 1;
  STATOR_ASSERT(done, "OpenSSL offers TLS 1.3");
  SSL_set_psk_client_callback(tls, offer_shared_key);
  SSL_set_psk_server_callback(tls, find_shared_key);
}

}  // namespace

void TlsStream::Free::operator()(ssl_st* tls) const { SSL_free(tls); }

TlsStream::TlsStream(TlsContext context, int descriptor, Side side, std::vector<std::string> shared_keys)
    : shared_keys_(std::move(shared_keys)), tls_(SSL_new(context.get())) {
  STATOR_ASSERT(tls_ != nullptr && SSL_set_fd(tls_.get(), descriptor) == 1, "there is memory for a connection");
  if (!shared_keys_.empty()) use_shared_keys(tls_.get(), shared_keys_);
  if (side == Side::kServer) {
    SSL_set_accept_state(tls_.get());
  } else {
    SSL_set_connect_state(tls_.get());
  }
}

model::Result<void, std::string> TlsStream::check_peer(const std::string& authorities) const {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(authorities.data(), static_cast<int>(authorities.size())),
                                                       BIO_free);
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(), X509_STORE_free);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  STATOR_ASSERT(text && store && check, "there is memory for a certificate");
  while (X509* authority = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) {
    X509_STORE_add_cert(store.get(), authority);
    X509_free(authority);
  }
  const os::MutexLock lock(mutex_);
  X509* peer = SSL_get0_peer_certificate(tls_.get());
  const bool valid = peer != nullptr &&
                     X509_STORE_CTX_init(check.get(), store.get(), peer, SSL_get_peer_cert_chain(tls_.get())) == 1 &&
                     X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  if (valid) return {};
  if (peer == nullptr) return model::Failure(std::string("it showed no certificate"));
  return model::Failure(std::string(X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()))));
}

std::string TlsStream::certificate_error() const {
  const os::MutexLock lock(mutex_);
  const long result = SSL_get_verify_result(tls_.get());
  return result == X509_V_OK ? "" : X509_verify_cert_error_string(result);
}

void TlsStream::take_error(int result, error_code& error) {
  const int kind = SSL_get_error(tls_.get(), result);
  const unsigned long code = ERR_peek_error();
  waits_to_write_ = kind == SSL_ERROR_WANT_WRITE;
  if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE) {
    error = asio::error::would_block;
    return;
  }
  broken_ = kind == SSL_ERROR_SSL || kind == SSL_ERROR_SYSCALL;
  const bool cut_off = ERR_GET_REASON(code) == SSL_R_UNEXPECTED_EOF_WHILE_READING;
  if (kind == SSL_ERROR_ZERO_RETURN || cut_off || (kind == SSL_ERROR_SYSCALL && code == 0 && errno == 0)) {
    error = asio::error::eof;
  } else if (code != 0) {
    met_http_ = ERR_GET_REASON(code) == SSL_R_HTTP_REQUEST;
    error = error_code(static_cast<int>(code), asio::error::get_ssl_category());
  } else {
    error = error_code(errno, boost::system::system_category());
  }
  ERR_clear_error();
}

void TlsStream::handshake(error_code& error) {
  const os::MutexLock lock(mutex_);
  error = {};
  ERR_clear_error();
  errno = 0;
  const int result = SSL_do_handshake(tls_.get());
  if (result != 1) take_error(result, error);
}

size_t TlsStream::read(asio::mutable_buffer to, error_code& error) {
  const os::MutexLock lock(mutex_);
  error = {};
  size_t done = 0;
  while (done < to.size()) {
    ERR_clear_error();
    errno = 0;
    size_t got = 0;
    const int result = SSL_read_ex(tls_.get(), static_cast<char*>(to.data()) + done, to.size() - done, &got);
    if (result != 1) {
      if (done == 0) take_error(result, error);
      break;  // what was read comes first; the next call meets the same
    }
    done += got;
    if (SSL_has_pending(tls_.get()) == 0) break;
  }
  return done;
}

size_t TlsStream::write(std::span<const asio::const_buffer> from, error_code& error) {
  const os::MutexLock lock(mutex_);
  error = {};
  // One record a call. Small pieces go together, as they would in one packet.
  asio::const_buffer record = from.empty() ? asio::const_buffer() : from.front();
  if (from.size() > 1 && record.size() < kRecordBytes) {
    thread_local std::string gathered;
    gathered.clear();
    for (const asio::const_buffer& piece : from) {
      const size_t room = kRecordBytes - gathered.size();
      gathered.append(static_cast<const char*>(piece.data()), std::min(piece.size(), room));
      if (gathered.size() == kRecordBytes) break;
    }
    record = asio::buffer(gathered);
  }
  if (record.size() == 0) return 0;
  ERR_clear_error();
  errno = 0;
  size_t sent = 0;
  const int result = SSL_write_ex(tls_.get(), record.data(), std::min(record.size(), kRecordBytes), &sent);
  if (result != 1) take_error(result, error);
  return sent;
}

bool TlsStream::has_pending() const {
  const os::MutexLock lock(mutex_);
  return SSL_has_pending(tls_.get()) == 1;
}

bool TlsStream::waits_to_write() const {
  const os::MutexLock lock(mutex_);
  return waits_to_write_;
}

void TlsStream::end() {
  const os::MutexLock lock(mutex_);
  if (broken_ || SSL_is_init_finished(tls_.get()) != 1) return;
  SSL_shutdown(tls_.get());
  ERR_clear_error();
}

}  // namespace stator::net
