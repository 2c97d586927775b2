# Where backups go, and what is kept there (docs/operate/backups.md). It knows no cluster: an archive is read without one, too.
stator_library(stator_archive HEADERS edge DEPS stator_api stator_imports stator_net stator_storage PkgConfig::ZSTD pugixml::pugixml)
