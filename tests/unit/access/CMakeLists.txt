# Its view of tables brings the namespace api::testing, which hides gtest's from the other files.
set(STATOR_ALONE demands_test.cpp)
stator_test(unit_access DEPS stator_access)
