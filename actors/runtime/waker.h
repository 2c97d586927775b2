// Waker: what a mailbox asks of the actor behind it. It keeps CAF's headers, which cost seconds, out of the files that only push.
#pragma once

namespace stator::actors {

// Any thread; neither call waits for the actor.
class Waker {
 public:
  virtual ~Waker() = default;
  virtual void wake() = 0;  // there is something in the mailbox
  virtual void end() = 0;   // the actor ends once it has done what it is at
};

}  // namespace stator::actors
