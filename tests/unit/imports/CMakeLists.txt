stator_test(unit_imports DEPS stator_imports)
