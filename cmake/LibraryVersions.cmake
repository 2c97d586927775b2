# Stator relies on the internals of three libraries, so another version could compile and still lose data or return wrong results.
# Before you accept one here, read its changes beside the files that are named below, and pass tests/run --long with it.

# Sets RESULT to a line for each library that was found in an unsupported version.
function(stator_check_versions RESULT)
  set(LINES "")

  # docs/internals/leveldb.md lists what Stator assumes about LevelDB.
  if(leveldb_FOUND AND NOT leveldb_VERSION MATCHES "^1\\.23(\\.|$)")
    string(APPEND LINES "  LevelDB 1.23, but ${leveldb_DIR} has version ${leveldb_VERSION}\n")
    unset(leveldb_DIR CACHE)  # The next run searches again.
  endif()

  # Later versions of CAF ignore the settings of its scheduler, and lack the symbols that tests/tsan replaces.
  if(CAF_FOUND AND NOT CAF_VERSION MATCHES "^0\\.17\\.")
    string(APPEND LINES "  C++ Actor Framework (CAF) 0.17, but ${CAF_INCLUDE_DIR} has version ${CAF_VERSION}\n")
    unset(CAF_INCLUDE_DIR CACHE)
    unset(CAF_CORE_LIBRARY CACHE)
  endif()

  # hnswlib states no version, so it is recognised by the fields of its graph. storage/vectors/hnsw_index.cpp translates its file
  # format, which has no version either, and which a new field may change.
  if(HNSWLIB_INCLUDE_DIR)
    file(READ ${HNSWLIB_INCLUDE_DIR}/hnswlib/hnswalg.h SOURCE)
    string(REGEX MATCHALL "[A-Za-z0-9_]+" FIELDS "${SOURCE}")
    list(FILTER FIELDS INCLUDE REGEX "^[A-Za-z].*_$")
    list(REMOVE_DUPLICATES FIELDS)
    list(REMOVE_ITEM FIELDS
      M_ allow_replace_deleted_ cur_element_count_guard_ data_level0_memory_ data_size_ dist_func_param_ ef_ ef_construction_
      element_levels_ enterpoint_node_ fstdistfunc_ label_lookup_ label_offset_ label_op_locks_ level_generator_ linkList0_ linkLists_
      link_list_locks_ link_list_update_locks_ maxM0_ maxM_ max_elements_ maxlevel_ mult_ num_deleted_ offsetData_ offsetLevel0_ revSize_
      size_data_per_element_ size_links_level0_ size_links_per_element0_ size_links_per_element_ update_probability_generator_
      visited_list_pool_)
    if(FIELDS)
      list(JOIN FIELDS ", " FIELDS)
      string(APPEND LINES "  hnswlib 0.6 to 0.8, but the version in ${HNSWLIB_INCLUDE_DIR} has fields that those lack: ${FIELDS}\n")
      unset(HNSWLIB_INCLUDE_DIR CACHE)
    endif()
  endif()

  set(${RESULT} "${LINES}" PARENT_SCOPE)
endfunction()
