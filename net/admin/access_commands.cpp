// A command's JSON with what only the server can add: ids, and secrets sealed.
#include "net/admin/access_commands.h"

#include "api/access/access_change.h"
#include "api/access/access_read.h"
#include "api/json.h"
#include "api/json_edit.h"
#include "api/json_fields.h"
#include "api/operations/shared/records.h"
#include "model/assert.h"
#include "model/digest.h"
#include "net/admin/admin_call.h"
#include "os/random.h"

namespace stator::net {
namespace {

constexpr size_t kIdLetters = 16;
constexpr size_t kSecretBytes = 30;  // 40 letters of base64, as the service's
constexpr size_t kSessionKeyBytes = 32;

AccessCommands::Reply failed(uint16_t status, std::string_view message) {
  AccessCommands::Reply reply{status, {}};
  api::json::Writer(reply.body).begin_object().key("message").string(message).end_object();
  return reply;
}

// Of version 4: random.
std::string new_uuid() {
  std::string bytes = os::random_bytes(16);
  bytes[6] = static_cast<char>((bytes[6] & 0x0f) | 0x40);
  bytes[8] = static_cast<char>((bytes[8] & 0x3f) | 0x80);
  std::string out = model::hex_of(bytes);
  for (const size_t at : {20, 16, 12, 8}) out.insert(at, 1, '-');
  return out;
}

// Of what the command makes; empty: it makes nothing that has one.
std::string new_id(std::string_view command) {
  if (command == "CreateEncryptionKey") return new_uuid();
  const std::string_view prefix = command == "AddUser"    ? "AIDA"
                                  : command == "AddGroup" ? "AGPA"
                                  : command == "AddRole"  ? "AROA"
                                  : command == "AddKey"   ? "AKIA"
                                                          : "";
  return prefix.empty() ? std::string() : std::string(prefix) + access::id_letters(os::random_bytes(kIdLetters));
}

struct ImportedKey {
  std::string id, secret;
};

// `text` is what AddKey answered elsewhere. Ids that begin with ASIA are those of temporary keys.
std::optional<ImportedKey> read_imported_key(const std::string& text) {
  constexpr size_t kCharactersMin = 16, kCharactersMax = 128;
  api::json::Parser parser;
  const auto root = parser.parse(text);
  if (!root) return std::nullopt;
  const ImportedKey key{api::json::text_field(*root, "AccessKeyId").value_or(""),
                        api::json::text_field(*root, "SecretAccessKey").value_or("")};
  const auto fits = [](const std::string& one) { return one.size() >= kCharactersMin && one.size() <= kCharactersMax; };
  const bool plain = key.id.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") == std::string::npos;
  return fits(key.id) && fits(key.secret) && plain && !key.id.starts_with("ASIA") ? std::optional(key) : std::nullopt;
}

}  // namespace

void AccessCommands::execute(const api::Operation& operation, const std::string& body, Then then) {
  admin_execute(dispatcher_, operation, body, [then = std::move(then)](api::Result<api::Answer> answer) {
    if (!answer) return then(api::Failure(answer.error()));
    const auto* json = std::get_if<api::StaticAnswer>(&*answer);
    then(json == nullptr ? std::string("{}") : json->json);
  });
}

void AccessCommands::run(const std::string& body, Done done) {
  api::json::Parser parser;
  const auto root = parser.parse(body);
  const auto command_value = root ? api::json::member(*root, "Command") : std::nullopt;
  if (!command_value || !command_value->is_string()) return done(failed(400, "The body is not a command"));
  const std::string command(api::json::text_of(*command_value));
  const auto answered = [done](api::Result<std::string> result) {
    if (result) return done({200, std::move(*result)});
    done(failed(api::error_shape(result.error().code).http_status, result.error().message));
  };
  if (command.starts_with("List") || command == "TestPolicy") return execute(api::kAccessRead, body, answered);

  std::string with_secrets = body;
  std::string secret;
  std::string id = new_id(command);
  if (command == "ImportKey") {  // goes on as an AddKey, so that its secret too is only stored sealed
    const auto key = read_imported_key(api::json::text_field(*root, "Text").value_or(""));
    if (!key) return done(failed(400, "That is not an access key: give the output of `stator key create --output json`"));
    id = key->id;
    secret = key->secret;
    with_secrets.clear();
    api::json::Writer add(with_secrets);
    add.begin_object().key("Command").string("AddKey").key("Owner").string(api::json::text_field(*root, "Owner").value_or(""));
    add.end_object();
  }
  if (!id.empty()) {
    std::string more;
    api::json::Writer out(more);
    out.begin_object().key("Id").string(id);
    if (command == "AddKey" || command == "ImportKey") {
      if (keys_ == nullptr)
        return done(failed(400, "This node has no master key to seal secrets with: see docs/operate/security.md"));
      if (secret.empty()) secret = api::json::base64(os::random_bytes(kSecretBytes));
      const std::string sessions = os::random_bytes(kSessionKeyBytes);
      out.key("Sealed").string(api::json::base64(keys_->seal(secret, access::key_place(id))));
      out.key("SealedSessions").string(api::json::base64(keys_->seal(sessions, access::key_place(access::kSessionsKey))));
    }
    // Members that the sender gave stand behind these: one twice is refused.
    out.raw(api::json::members_of(with_secrets)).end_object();
    with_secrets = std::move(more);
  }
  if (command == "ImportKey") secret.clear();  // the answer does not repeat it
  execute(api::kAccessChange, with_secrets, [this, answered, id, secret](api::Result<std::string> result) {
    if (!result) return answered(std::move(result));
    std::string answer = std::move(*result);
    if (!id.empty() && answer == "{}") {
      answer.clear();
      api::json::Writer out(answer);
      out.begin_object().key(secret.empty() ? "Id" : "AccessKeyId").string(id);
      if (!secret.empty()) out.key("SecretAccessKey").string(secret);
      out.end_object();
    }
    // A read waits until this node has applied the change: what it answers holds here.
    execute(api::kAccessRead, R"({"Command":"ListGroups"})",
            [answered, answer](const api::Result<std::string>&) { answered(answer); });
  });
}

}  // namespace stator::net
