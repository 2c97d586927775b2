// Tells ThreadSanitizer that sending a message happens before handling it. Debian's CAF is not instrumented, so its lock-free
// mailboxes are invisible. These definitions take the place of two of its functions in a sanitized program, and call them.
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

#define STATOR_CAF_ENQUEUE \
  "_ZN3caf15scheduled_actor7enqueueESt10unique_ptrINS_15mailbox_elementENS_6detail8disposerEEPNS_14execution_unitE"
#define STATOR_CAF_REACTIVATE "_ZN3caf15scheduled_actor10reactivateERNS_15mailbox_elementE"

// scheduled_actor::enqueue(mailbox_element_ptr, execution_unit*) and scheduled_actor::reactivate(mailbox_element&)
void caf_enqueue(void* actor, void** element, void* unit) asm(STATOR_CAF_ENQUEUE);
int caf_reactivate(void* actor, void* element) asm(STATOR_CAF_REACTIVATE);

void caf_enqueue(void* actor, void** element, void* unit) {
  static const auto original = reinterpret_cast<decltype(&caf_enqueue)>(dlsym(RTLD_NEXT, STATOR_CAF_ENQUEUE));
  __tsan_release(*element);
  original(actor, element, unit);
}

int caf_reactivate(void* actor, void* element) {
  static const auto original = reinterpret_cast<decltype(&caf_reactivate)>(dlsym(RTLD_NEXT, STATOR_CAF_REACTIVATE));
  __tsan_acquire(element);
  return original(actor, element);
}
