// DescribeKey of KMS, for the key alias/aws/dynamodb only. Terraform and OpenTofu ask for it whenever they read a replica, to
// tell a table's default key from one that the user chose. Pure.
#pragma once

#include <string_view>

#include "api/operation.h"

namespace stator::api {

inline constexpr std::string_view kKmsTargetPrefix = "TrentService.";

class DescribeKey final : public StaticOperation {
 public:
  std::string_view name() const override { return "TrentService.DescribeKey"; }
  const Shape& input() const override;
  Result<Answer> answer(const Request& request) const override;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const override;

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override;
};

extern const DescribeKey kDescribeKey;

}  // namespace stator::api
