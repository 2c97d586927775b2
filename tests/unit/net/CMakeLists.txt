set(STATOR_FILE_NAMES kLong error_of)
stator_test(unit_net DEPS stator_net)
