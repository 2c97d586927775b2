# Run by the build: writes OUTPUT, a C++ source that defines what api/scaling/zone_files.h declares, from the time zone database
# SOURCE (tzdata.zi). The program ZIC compiles it here, because some distributions install no files for older names such as US/Eastern.
set(ZONEINFO ${OUTPUT}.zones)
file(REMOVE_RECURSE ${ZONEINFO})
execute_process(COMMAND ${ZIC} -b fat -d ${ZONEINFO} ${SOURCE} COMMAND_ERROR_IS_FATAL ANY)

# The database names zones ("Z NAME ...") and their aliases ("L TARGET NAME"). A name without a file fails the build.
file(STRINGS ${SOURCE} LINES REGEX "^[ZL] ")
list(TRANSFORM LINES REPLACE "^(Z|L [^ ]+) ([^ ]+).*$" "\\2" OUTPUT_VARIABLE NAMES)
list(SORT NAMES)

set(TEMPORARY ${OUTPUT}.tmp)
file(WRITE ${TEMPORARY} "#include \"api/scaling/zone_files.h\"\nnamespace stator::api {\nnamespace {\n")
foreach(NAME ${NAMES})
  # Aliases share their bytes.
  file(MD5 ${ZONEINFO}/${NAME} ID)
  if(NOT WRITTEN_${ID})
    set(WRITTEN_${ID} ON)
    file(READ ${ZONEINFO}/${NAME} BYTES HEX)
    string(REGEX REPLACE "(..)" "\\\\x\\1" BYTES "${BYTES}")
    file(APPEND ${TEMPORARY} "constexpr char k${ID}[] = \"${BYTES}\";\n")
  endif()
  string(APPEND TABLE "{\"${NAME}\", {k${ID}, sizeof k${ID} - 1}},\n")
endforeach()
file(APPEND ${TEMPORARY} "constexpr ZoneFile kFiles[] = {\n${TABLE}};\n}\n"
                         "std::span<const ZoneFile> zone_files() { return kFiles; }\n}\n")
file(RENAME ${TEMPORARY} ${OUTPUT})
