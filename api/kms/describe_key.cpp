// The members are those of KMS's KeyMetadata for a key that AWS manages.
#include "api/kms/describe_key.h"

#include "api/operations/shared/common.h"
#include "api/operations/shared/encryption_keys.h"

namespace stator::api {
namespace {

constexpr Shape kKmsKeyId = api::string_of("KeyIdType", {1, 2048});
constexpr Member kDescribeKeyMembers[] = {{"KeyId", &kKmsKeyId, kRequired}};
constexpr Shape kDescribeKeyInput = structure_of("DescribeKeyRequest", kDescribeKeyMembers);

Result<std::shared_ptr<Request>> read_describe_key(const json::Value& body) {
  const std::string_view key = read_text(body, "KeyId").value_or("");
  if (key.ends_with(kManagedKeyAlias) || key.ends_with(kManagedKey)) return std::make_shared<Request>();
  return validation_error("Stator describes only the key alias/aws/dynamodb. `stator kms list` shows the others");
}

Result<Answer> evaluate_describe_key(const Request& request) {
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("KeyMetadata").begin_object().key("AWSAccountId").string("000000000000");
  out.key("KeyId").string(kManagedKey).key("Arn").string(kms_key_arn(request.region, kManagedKey));
  out.key("Enabled").boolean(true).key("KeyState").string("Enabled").key("KeyManager").string("AWS");
  out.key("KeyUsage").string("ENCRYPT_DECRYPT").key("KeySpec").string("SYMMETRIC_DEFAULT").key("Origin").string("AWS_KMS");
  out.key("MultiRegion").boolean(false).end_object().end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const StaticFunction kDescribeKey("TrentService.DescribeKey", kDescribeKeyInput, evaluate_describe_key,
                                            read_describe_key);

}  // namespace stator::api
