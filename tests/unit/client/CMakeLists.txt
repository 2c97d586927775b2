stator_test(unit_client DEPS stator_client)
