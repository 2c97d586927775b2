// Asks the kernel to run a thread that serves clients as soon as it wakes, ahead of threads that do long work.
#pragma once

namespace stator::os {

// Gives the calling thread a short time slice. Since Linux 6.12, such a thread preempts those with longer slices. Its share of
// the CPU stays the same, so it starves no thread that holds a lock. Does nothing where the kernel ignores or refuses the
// request.
void shorten_time_slice();
// Gives the calling thread the kernel's default time slice again.
void restore_time_slice();

}  // namespace stator::os
