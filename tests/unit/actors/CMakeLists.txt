stator_test(unit_actors DEPS stator_actors)
