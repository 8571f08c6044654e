# Embeds the list that runtime/auth/common_passwords.cc searches.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS common_passwords/list.txt)
file(READ common_passwords/list.txt common_passwords)
configure_file(common_passwords/list.h.in ${CMAKE_BINARY_DIR}/common_password_list.h @ONLY)
