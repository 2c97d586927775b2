// Verifies certificates as the other side of a handshake would.
#include "net/socket/certificate_check.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

#include "model/assert.h"

namespace stator::net {
namespace {

struct FreeCertificateStack {
  void operator()(STACK_OF(X509) * stack) const { sk_X509_pop_free(stack, X509_free); }
};
using CertificateStack = std::unique_ptr<STACK_OF(X509), FreeCertificateStack>;

CertificateStack parse_certificate_stack(const std::string& pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  CertificateStack stack(sk_X509_new_null());
  STATOR_ASSERT(text && stack, "there is memory for a certificate");
  while (X509* certificate = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)) sk_X509_push(stack.get(), certificate);
  ERR_clear_error();  // the end of the text counts as an error
  return stack;
}

// Returns X509_V_OK, or the reason why the authorities reject the chain.
int verify_certificate_chain(const std::string& chain, const std::string& authorities, int purpose, unsigned flags) {
  const CertificateStack shown = parse_certificate_stack(chain);
  const CertificateStack trusted = parse_certificate_stack(authorities);
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(), X509_STORE_CTX_free);
  X509* leaf = sk_X509_value(shown.get(), 0);
  if (!check || leaf == nullptr || X509_STORE_CTX_init(check.get(), nullptr, leaf, shown.get()) != 1)
    return X509_V_ERR_UNSPECIFIED;
  X509_STORE_CTX_set0_trusted_stack(check.get(), trusted.get());
  X509_STORE_CTX_set_purpose(check.get(), purpose);
  X509_STORE_CTX_set_flags(check.get(), flags);
  const bool accepted = X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return accepted ? X509_V_OK : X509_STORE_CTX_get_error(check.get());
}

// Dates are ignored, because an expired certificate must be replaceable.
bool is_issued_by(const std::string& chain, const std::string& authorities) {
  return verify_certificate_chain(chain, authorities, X509_PURPOSE_SSL_SERVER, X509_V_FLAG_NO_CHECK_TIME) == X509_V_OK;
}

}  // namespace

model::Result<void, std::string> check_renewal(const CertificateTexts& used, const CertificateTexts& next, bool mutual) {
  using Rejected = model::Failure<std::string>;
  const CertificateStack chain = parse_certificate_stack(next.chain);
  const X509* leaf = sk_X509_value(chain.get(), 0);
  if (leaf == nullptr) return Rejected("cannot be read");
  if (X509_cmp_current_time(X509_get0_notAfter(leaf)) < 0) return Rejected("has expired");
  if (X509_cmp_current_time(X509_get0_notBefore(leaf)) > 0) return Rejected("is not valid yet");

  const bool has_known_issuer = is_issued_by(used.chain, used.authorities);
  if (!has_known_issuer && !mutual) return {};
  int verdict = verify_certificate_chain(next.chain, next.authorities, X509_PURPOSE_SSL_SERVER, 0);
  if (verdict == X509_V_OK && mutual)
    verdict = verify_certificate_chain(next.chain, next.authorities, X509_PURPOSE_SSL_CLIENT, 0);
  if (verdict != X509_V_OK) {
    return Rejected(std::string("is not accepted by authority.crt (") + X509_verify_cert_error_string(verdict) +
                    "); issue it in the folder that has this cluster's authority.key");
  }
  // No peer accepts an expired certificate or authority, so nothing is lost by replacing both at once.
  const bool is_accepted_now = verify_certificate_chain(used.chain, used.authorities, X509_PURPOSE_SSL_SERVER, 0) == X509_V_OK;
  if (is_accepted_now && !(is_issued_by(next.chain, used.authorities) && is_issued_by(used.chain, next.authorities))) {
    return Rejected(
        "is from another authority; to change the authority, first put both into authority.crt on all nodes, or restart this "
        "node if only it had the wrong one");
  }
  return {};
}

}  // namespace stator::net
