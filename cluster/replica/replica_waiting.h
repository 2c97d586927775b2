// Who and what waits inside a replica (replica.h): for a commit, an apply or a confirmation. Private to it; plain values.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "api/answer.h"
#include "cluster/log/command.h"
#include "cluster/replica/replica_outputs.h"
#include "cluster/log/request_ids.h"
#include "cluster/log/state_machine.h"
#include "raft/ready.h"

namespace stator::cluster::waiting {

// A client whose command is in the log, or in the body being filled.
struct Proposed {
  raft::Index index = 0;
  raft::Term term = 0;
  Token token = 0;
  std::optional<RequestId> id;
  api::Result<api::Answer> answer;
};
// A ReadIndex under way: a client's read, or an answer that changed nothing and waits for the confirmation.
struct Confirming {
  Token token = 0;
  std::optional<api::Result<api::Answer>> result;  // nullopt: a read
  raft::Index newest_read = 0;                     // with result: the newest proposal that it saw
  raft::Term term = 0;                             // of the leadership that made that proposal
};
// An own proposal that may be in the log still.
struct Unapplied {
  raft::Index index = 0;
  raft::Term term = 0;
  size_t bytes = 0;
};
struct Unanswered {
  Token token = 0;
  api::Result<api::Answer> result;
};
// A split that is in the log: what it takes away is not written any more.
struct Splitting {
  raft::Index index = 0;
  std::string at;
};

}  // namespace stator::cluster::waiting
