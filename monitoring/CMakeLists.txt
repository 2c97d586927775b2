# The metrics and their names. Any layer above it may count; it knows none of them.
stator_library(stator_monitoring DEPS stator_model stator_os prometheus-cpp::core spdlog::spdlog)
