# The disk: LevelDB under our Env, the Raft log, the applied items, and the threads that write them.
find_package(Threads REQUIRED)
find_package(leveldb REQUIRED)
set(STATOR_FILE_NAMES kFirst kLast)
stator_library(stator_storage HEADERS core DEPS stator_cluster stator_raft leveldb::leveldb Threads::Threads)
