// The commands of an interactive chat, for `chasqui chat --help` and for the error about an unknown command.
#pragma once

namespace chasqui::cli {

inline constexpr char chat_commands[] =
    "/reply [#N] TEXT, /edit [#N] TEXT, /delete [#N], /react [#N] [EMOJI], /pin [#N], /unpin [#N], /hide [#N], /info "
    "[#N], /poll QUESTION | OPTION | OPTION, /vote [#N] [OPTION ...], /timer TIME, /location LATITUDE LONGITUDE "
    "[NAME], /file [--unchanged] PATH [CAPTION], /cancel, /save [#N], /block, /unblock, /accept and /quit";

}  // namespace chasqui::cli
