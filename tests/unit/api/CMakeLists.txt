set(STATOR_ALONE page_test.cpp)
stator_test(unit_api DEPS stator_api)
