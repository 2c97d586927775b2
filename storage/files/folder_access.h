// Who may enter the folders that Stator creates. disk_file_system() (env.h) creates them for their owner only, which protects all
// files in them whatever the umask is.
#pragma once

#include <memory>
#include <string>

#include "storage/files/env.h"
#include "storage/files/status.h"

namespace stator::storage {

// Creates folders as the umask allows: for files that are meant for other programs, such as exports.
std::unique_ptr<FileSystem> shared_disk_file_system();

// Creates a folder and its parents as a server would: for their owner only, and durably.
Result<void> make_data_folder(const std::string& path);

// A folder that has only this file counts as empty, since `rm -r FOLDER/*` leaves it.
inline constexpr char kGitIgnoreName[] = ".gitignore";
bool is_unused_folder(const std::string& path);

// Keeps a new data folder, with its master key, out of a Git repository around it. An existing .gitignore stays, and failures are
// ignored. Earlier releases refuse a server's folder that has this file and no FORMAT, so call it once FORMAT is there.
void hide_from_git(const std::string& path);
// Deletes the .gitignore if hide_from_git() wrote it.
void reveal_to_git(const std::string& path);

// Closes an empty folder to other accounts, before it becomes a data folder. Does nothing if the folder is missing, has
// contents, or belongs to another account.
void make_private_if_empty(const std::string& path);

}  // namespace stator::storage
