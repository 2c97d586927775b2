// TlsCredentials: a certificate with its key, and whom to trust: what connections over TLS begin with, as the server or as the
// client. Any thread, but only one calls reload().
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "model/result.h"
#include "net/socket/certificate_check.h"
#include "os/mutex.h"

struct ssl_ctx_st;

namespace stator::net {

// All PEM.
struct TlsFiles {
  std::string certificate;  // then those between it and its authority
  std::string key;
  std::string authority;  // the other side has to show a certificate of one of these; empty: it shows none
  // Instead of `authority`: the other side must show a certificate, and the handshake accepts any. Its authority depends on who
  // it claims to be, so the owner of the connection calls TlsStream::check_peer() before it trusts anything.
  bool checked_by_owner = false;
};

// TLS 1.2 and 1.3, with forward secrecy and authenticated ciphers only.
using TlsContext = std::shared_ptr<ssl_ctx_st>;

// Shows no certificate and trusts none, so a handshake succeeds only with a pre-shared key (tls_stream.h).
TlsContext context_without_certificates();

class TlsCredentials {
 public:
  // The error names the file and what is wrong with it.
  static model::Result<std::shared_ptr<TlsCredentials>, std::string> load(TlsFiles files);

  // Switches to the files' present contents if they have changed and pass check_renewal(). After an error, the previous ones
  // stay in use.
  model::Result<void, std::string> reload();

  // For a connection that begins now.
  TlsContext current();
  // When the certificate of such a connection expires.
  std::chrono::system_clock::time_point expires();

 private:
  struct Loaded {
    TlsContext context;
    int64_t seconds_left = 0;  // of the certificate
  };
  TlsCredentials(TlsFiles files, CertificateTexts texts, Loaded loaded);
  static model::Result<Loaded, std::string> read(const TlsFiles& files);
  void take(Loaded loaded) REQUIRES(mutex_);

  const TlsFiles files_;
  CertificateTexts texts_;  // of the context in use; only for reload()
  os::Mutex mutex_;
  TlsContext context_ GUARDED_BY(mutex_);
  std::chrono::system_clock::time_point expires_ GUARDED_BY(mutex_);
  std::chrono::system_clock::time_point warn_at_ GUARDED_BY(mutex_);  // that it expires
};

}  // namespace stator::net
