stator_test(unit_os DEPS stator_os)
