// AdminToken: what who asks the admin port has to know. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/result.h"
#include "os/published.h"

namespace stator::net {

// Before a client sends the token to an address that the user did not name, both sides show that they know it:
// GET /token-proof?nonce=N&proof=token_proof(kClient) is answered with token_proof(kServer), or with 401.
inline constexpr char kTokenProofPath[] = "/token-proof";
enum class Prover : uint8_t { kClient, kServer };
std::string token_proof(std::string_view token, Prover prover, std::string_view nonce);

class AdminToken {
 public:
  // Where the file cannot be read, nobody is let in.
  explicit AdminToken(std::string path);
  // For a token that the server generates. Nobody is let in before set().
  AdminToken() = default;
  void set(std::string token) { token_.set(std::move(token)); }

  // Reads the file again. The previous token stays if the file has none, or has that of `other`, which may be null.
  model::Result<void, std::string> reload(const AdminToken* other);
  std::string text() const { return *token_.get(); }

  // Whether the value of an Authorization header is `Bearer` and this token.
  bool is_in(std::string_view authorization) const;

  // The server's proof, if the client's is right.
  std::optional<std::string> answer_proof(std::string_view nonce, std::string_view proof) const;

  // The file's text without the blanks around it. The error names the file.
  static model::Result<std::string, std::string> read(const std::string& path);

 private:
  const std::string path_;
  os::Published<std::string> token_;  // empty: there is none
};

}  // namespace stator::net
