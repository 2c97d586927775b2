# Consumer groups of streams: what a member does, for the command line and for the server's triggers.
stator_library(stator_consumers HEADERS edge DEPS stator_client stator_monitoring spdlog::spdlog Threads::Threads)
