# What the pure folders must not use: the wall clock, the system's randomness, sleeping, and files.
stator_library(stator_os DEPS stator_model Threads::Threads)
