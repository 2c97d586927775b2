// Projection: a parsed ProjectionExpression: the parts of an item that a read returns. Immutable, cheap to
// copy (shared), safe to use from any thread. Pure.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/expressions/expression_kind.h"
#include "api/expressions/path.h"
#include "api/expressions/substitutions.h"
#include "model/attribute_value.h"

namespace stator::expressions {

class Projection {
 public:
  // Requires paths that are pairwise distinct (relation()). Also made from AttributesToGet and for update
  // fragments.
  explicit Projection(std::vector<DocumentPath> paths);
  ~Projection();
  Projection(const Projection&) = default;
  Projection(Projection&&) noexcept = default;
  Projection& operator=(const Projection&) = default;
  Projection& operator=(Projection&&) noexcept = default;

  // The item with only the projected parts: what exists of them. Several elements of one list come back
  // dense, in ascending order of index; several parts of one element come back as one element. Nothing is
  // added: keys only where named.
  model::Item apply(const model::Item& item) const;

  const std::vector<DocumentPath>& paths() const { return names_->paths; }
  // The top-level attributes that it names, sorted, each once.
  const std::vector<std::string>& attributes() const { return names_->attributes; }
  // Those of them that a path goes into.
  const std::vector<std::string>& nested_attributes() const { return names_->nested; }

 private:
  struct Node;
  struct Names {
    std::vector<DocumentPath> paths;
    std::vector<std::string> attributes;
    std::vector<std::string> nested;
  };
  std::shared_ptr<const Names> names_;
  std::shared_ptr<const Node> root_;
};

Result<Projection> parse_projection(std::string_view text, Substitutions& substitutions);

}  // namespace stator::expressions
