// Serves the console's page and its files, with the headers that confine it. They are the same on every server, so anybody may
// have them; what the page shows comes from routes that check their callers.
#pragma once

#include "net/admin/admin_route.h"

namespace stator::net {

// /console and /console/FILE. The second takes every path below /console/, so other routes there must come before it.
AdminRoutes console_page_routes();

}  // namespace stator::net
