// Tells ThreadSanitizer that sending a message happens before handling it, constructing an actor before running it, and each
// step of an actor before its next one, which another worker may run, and before its destruction.
// Debian's CAF is not instrumented, so its lock-free queues are invisible. These definitions take the place of some of its
// functions in a sanitized program, and call them.
#include <dlfcn.h>
#include <sanitizer/tsan_interface.h>

#define STATOR_CAF_ENQUEUE \
  "_ZN3caf15scheduled_actor7enqueueESt10unique_ptrINS_15mailbox_elementENS_6detail8disposerEEPNS_14execution_unitE"
#define STATOR_CAF_REACTIVATE "_ZN3caf15scheduled_actor10reactivateERNS_15mailbox_elementE"
#define STATOR_CAF_LAUNCH "_ZN3caf15scheduled_actor6launchEPNS_14execution_unitEbb"
#define STATOR_CAF_ACTIVATE "_ZN3caf15scheduled_actor8activateEPNS_14execution_unitE"
#define STATOR_CAF_ON_DESTROY "_ZN3caf11local_actor10on_destroyEv"

// scheduled_actor::launch(execution_unit*, bool, bool) and scheduled_actor::activate(execution_unit*)
void caf_launch(void* actor, void* unit, bool lazy, bool hide) asm(STATOR_CAF_LAUNCH);
bool caf_activate(void* actor, void* unit) asm(STATOR_CAF_ACTIVATE);

void caf_launch(void* actor, void* unit, bool lazy, bool hide) {
  static const auto original = reinterpret_cast<decltype(&caf_launch)>(dlsym(RTLD_NEXT, STATOR_CAF_LAUNCH));
  __tsan_release(actor);
  original(actor, unit, lazy, hide);
}

bool caf_activate(void* actor, void* unit) {
  static const auto original = reinterpret_cast<decltype(&caf_activate)>(dlsym(RTLD_NEXT, STATOR_CAF_ACTIVATE));
  __tsan_acquire(actor);
  const bool alive = original(actor, unit);
  __tsan_release(actor);
  return alive;
}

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
  __tsan_acquire(actor);
  const int result = original(actor, element);
  __tsan_release(actor);
  return result;
}

// local_actor::on_destroy(), which the thread that drops the last handle calls before the destructor
void caf_on_destroy(void* actor) asm(STATOR_CAF_ON_DESTROY);

void caf_on_destroy(void* actor) {
  static const auto original = reinterpret_cast<decltype(&caf_on_destroy)>(dlsym(RTLD_NEXT, STATOR_CAF_ON_DESTROY));
  __tsan_acquire(actor);
  original(actor);
}
