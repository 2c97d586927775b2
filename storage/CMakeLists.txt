# The disk: LevelDB under our Env, the Raft log, the applied items, and the threads that write them.
set(STATOR_TOGETHER vectors/)
set(STATOR_FILE_NAMES kFirst kLast)
stator_library(stator_storage HEADERS core DEPS stator_cluster stator_os stator_raft leveldb::leveldb
               PkgConfig::ISAL Threads::Threads ${CMAKE_DL_LIBS})
target_include_directories(stator_storage SYSTEM PRIVATE ${HNSWLIB_INCLUDE_DIR})
