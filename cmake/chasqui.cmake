# The functions that every CMakeLists.txt of ours uses: chasqui_library, chasqui_program, chasqui_test, chasqui_fuzz.
#
# A library is one line: its sources are all *.cc beside the CMakeLists.txt (and in the folders named by SUBDIRS), its
# tests all *_test.cc there. Warnings, sanitizers and hardening come with it, and nothing is set elsewhere.
#
# Which tests a build holds is told by their labels, so that each runs once, where it says most:
#   no label    dev build (sanitizers, all assertions)
#   release     release build: real processes under load, long simulations
#   threads     dev build, and again in the tsan build
#   slow        where it would be otherwise, but ./dev test leaves it out (./dev nightly runs it)
# CHASQUI_TESTS chooses: dev (all but release), release, threads, all, none.

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

option(CHASQUI_SANITIZE "comma list for -fsanitize=, e.g. address,undefined" "")
option(CHASQUI_FUZZ "build the libFuzzer targets alone, and for speed (clang only)" OFF)
option(CHASQUI_SLOW_ASSERTS "checks beyond O(1): dev, sim and fuzz builds" OFF)
option(CHASQUI_POINTS "the core has the simulator's points (core/base/points.h), in programs and tests too" OFF)
option(CHASQUI_COVERAGE "instrument core/ for source-based coverage (clang only): see ci/coverage" OFF)
set(web_by_default ON)
if(CHASQUI_SANITIZE OR CHASQUI_FUZZ)
  set(web_by_default OFF)
endif()
option(CHASQUI_WEB "chasquid has the client for browsers within itself: needs npm and clang for WebAssembly" ${web_by_default})
option(CHASQUI_UNITY "compile the files of a target together: see chasqui_unity" ON)
if(CHASQUI_UNITY)
  set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)  # headers are read once for many files anyway
endif()
# Reading the headers of the core takes as long as compiling 150 KB of its source; small groups serve many cores alone.
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
if(cores GREATER 4)
  set(unity_bytes 100000)
else()
  set(unity_bytes 500000)
endif()
set(CHASQUI_UNITY_BYTES ${unity_bytes} CACHE STRING "of source compiled together, about")
set(CHASQUI_TESTS dev CACHE STRING "which tests are built: dev, release, threads, all, none")
# The linker leaves out the functions that no test reaches, and with them what they would need of these libraries. Where a
# new test does, it names what is undefined: take that library out of the list in CMakePresets.json.
set(CHASQUI_WITHOUT "" CACHE STRING "libraries that are not compiled, since no test of this build reaches them")

find_program(CCACHE ccache)
if(CCACHE)
  # Debug information and macros name paths relative to the source tree, so that build folders and clones share one
  # cache; the sloppiness is what ccache's manual asks for where headers are precompiled. Never include_file_mtime: with
  # it a header saved while a file is being compiled leaves a wrong object in the cache (it did: two layouts of one class).
  # Not CCACHE_DEPEND, though preprocessing first is a tenth of a clean build: what is compiled together names its files
  # by their whole paths, so that clones would share nothing.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
    CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()

add_custom_target(chasqui_tests)  # every test of this build, and what they run

find_package(Threads REQUIRED)
find_package(absl REQUIRED)
find_package(Protobuf REQUIRED)
find_package(GTest REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(JEMALLOC REQUIRED IMPORTED_TARGET jemalloc)
find_library(RAPIDCHECK_LIBRARY rapidcheck REQUIRED)

add_library(chasqui_options INTERFACE)
target_include_directories(chasqui_options INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(chasqui_options INTERFACE
  -ffile-prefix-map=${CMAKE_SOURCE_DIR}/= -fno-omit-frame-pointer -fstack-protector-strong)
# Else GCC inlines no function of a library into another: with -fPIC it expects each to be replaced at run time.
target_compile_options(chasqui_options INTERFACE $<$<AND:$<CXX_COMPILER_ID:GNU>,$<NOT:$<CONFIG:Debug>>>:-fno-semantic-interposition>)
target_compile_definitions(chasqui_options INTERFACE _GLIBCXX_ASSERTIONS BOOST_ASIO_NO_DEPRECATED
  $<$<BOOL:${CHASQUI_SLOW_ASSERTS}>:CHASQUI_SLOW_ASSERTS=1> $<$<BOOL:${CHASQUI_POINTS}>:CHASQUI_SIMULATED=1>)
if(CHASQUI_SANITIZE)
  target_compile_options(chasqui_options INTERFACE -fsanitize=${CHASQUI_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(chasqui_options INTERFACE -fsanitize=${CHASQUI_SANITIZE})
else()
  target_compile_options(chasqui_options INTERFACE
    $<$<NOT:$<CONFIG:Debug>>:-U_FORTIFY_SOURCE;-D_FORTIFY_SOURCE=2> -fstack-clash-protection
    $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-fcf-protection>)
  target_link_options(chasqui_options INTERFACE -Wl,-z,relro,-z,now)
endif()
set(fuzzers OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang AND CHASQUI_SANITIZE MATCHES address)
  set(fuzzers ON)
  if(CHASQUI_FUZZ)
    target_compile_options(chasqui_options INTERFACE -fsanitize=fuzzer-no-link)
    # They double what a compilation takes, and are on in the dev build, which replays the corpora.
    target_compile_options(chasqui_options INTERFACE
      -fno-sanitize=null,alignment,object-size,vptr,pointer-overflow,nonnull-attribute,returns-nonnull-attribute)
  else()
    # So that this build's own fuzz targets see where an input leads; without what slows every comparison.
    target_compile_options(chasqui_options INTERFACE -fsanitize-coverage=inline-8bit-counters,pc-table)
    # By the option's older name, which is the one that ccache 4.7 knows.
    target_compile_options(chasqui_options INTERFACE -fsanitize-blacklist=${CMAKE_SOURCE_DIR}/cmake/unchecked.txt)
  endif()
endif()

if(CHASQUI_COVERAGE)
  # Counter relocation keeps the counters in a mapped file, so forked children that call _exit() are counted too.
  set(in_core "$<PATH:IS_PREFIX,${CMAKE_SOURCE_DIR}/core,$<TARGET_PROPERTY:SOURCE_DIR>>")
  target_compile_options(chasqui_options INTERFACE
    "$<${in_core}:-fprofile-instr-generate;-fcoverage-mapping;-mllvm=-runtime-counter-relocation>")
  target_link_options(chasqui_options INTERFACE -fprofile-instr-generate)
endif()

if(CHASQUI_WITHOUT)
  target_compile_options(chasqui_options INTERFACE -ffunction-sections -fdata-sections)
  target_link_options(chasqui_options INTERFACE LINKER:--gc-sections)
endif()

add_library(chasqui_warnings INTERFACE)
target_compile_options(chasqui_warnings INTERFACE -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion
  $<$<NOT:$<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>>:-Wshadow>  # of neighbours' names it would warn, too: chasqui_unity
  -Wnon-virtual-dtor -Woverloaded-virtual -Wold-style-cast -Wcast-align -Wformat=2 -Wimplicit-fallthrough -Wswitch-enum
  $<$<CXX_COMPILER_ID:Clang>:-Wno-keyword-macro>  # core/replica/raft_c.h, where libraft's header is C11
  # std::stable_sort of libstdc++ 12 itself uses what it deprecates, which clang says at whoever calls it.
  $<$<CXX_COMPILER_ID:Clang>:-Wno-deprecated-declarations>
  -Werror)

if(CHASQUI_SANITIZE STREQUAL thread AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(chasqui_warnings INTERFACE
    -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread -Wno-restrict)  # GCC 12 sees ghosts in what it instruments
endif()

# Half of what GCC does for one of our files is reading protobuf, Abseil and, in tests, GoogleTest and rapidcheck. They are
# read once instead. Not with clang: its builds (fuzz, lint) show an include that is missing.
function(chasqui_precompile name header)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_precompile_headers(${name} REUSE_FROM ${header})
  endif()
endfunction()
# PROGRAM: for the files of programs, which CMake compiles with -fPIE instead of -fPIC; the two do not mix.
function(chasqui_precompiled_header name header)
  cmake_parse_arguments(arg "PROGRAM" "" "DEPS" ${ARGN})
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc CONTENT "// What ${name} is attached to.\n")
    add_library(${name} STATIC ${CMAKE_CURRENT_BINARY_DIR}/${name}.cc)
    target_link_libraries(${name} PRIVATE chasqui_options chasqui_warnings ${arg_DEPS})
    target_precompile_headers(${name} PRIVATE ${header})
    if(arg_PROGRAM)
      set_target_properties(${name} PROPERTIES POSITION_INDEPENDENT_CODE OFF COMPILE_OPTIONS -fPIE)
    endif()
  endif()
endfunction()

# chasqui_has_points(RESULT file): has it points of core/base/points.h, or bounds of few.h? Asked again whenever the file changes.
function(chasqui_has_points result file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(STRINGS ${file} found REGEX "^#include \"core/base/(points|few)\\.h\"" LIMIT_COUNT 1)
  file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
  if(EXISTS ${CMAKE_SOURCE_DIR}/sim/mutants/${path}.patch)  # the patch adds points: see mutants.cmake
    set(found ON)
  endif()
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# chasqui_unity(TARGET): its files are compiled together, CHASQUI_UNITY_BYTES at a time, since most of a compilation is
# reading headers. Compiled by itself is what CHASQUI_EDITED names (./dev keeps that list: files that somebody is at work
# on, and whose next build should be quick), and everything with -D CHASQUI_UNITY=OFF. Which group a file is in depends on
# its name alone, so that a new one does not move the others.
#
# What a file keeps for itself in an unnamed namespace must not clash with its neighbours': share it in a header or, in a
# test, put it into a namespace of the file's name.
function(chasqui_unity target)
  if(NOT CHASQUI_UNITY)
    return()
  endif()
  get_target_property(files ${target} SOURCES)
  list(FILTER files INCLUDE REGEX "\\.cc$")
  # Of each kind its files, and the bytes of these and of those that are edited, who so do not move the others.
  set(points)
  set(points_bytes 0)
  set(files_bytes 0)
  set(others)
  foreach(file ${files})
    cmake_path(ABSOLUTE_PATH file BASE_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    file(SIZE ${file} file_bytes)
    set(has_points OFF)
    if(path MATCHES "^core/" AND NOT CHASQUI_POINTS)
      chasqui_has_points(has_points ${file})
    endif()
    if(has_points)
      math(EXPR points_bytes "${points_bytes} + ${file_bytes}")
    else()
      math(EXPR files_bytes "${files_bytes} + ${file_bytes}")
    endif()
    if(path IN_LIST CHASQUI_EDITED)
      set_source_files_properties(${file} TARGET_DIRECTORY ${target} PROPERTIES COMPILE_OPTIONS -Wshadow)
    elseif(has_points)  # sim/CMakeLists.txt compiles these once more
      list(APPEND points ${file})
    else()
      list(APPEND others ${file})
    endif()
  endforeach()
  chasqui_group(${target} points ${points_bytes} ${points})
  chasqui_group(${target} files ${files_bytes} ${others})
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
endfunction()
function(chasqui_group target kind bytes)
  math(EXPR groups "${bytes} / ${CHASQUI_UNITY_BYTES} + 1")
  foreach(file ${ARGN})
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    string(MD5 hash ${path})
    string(SUBSTRING ${hash} 0 6 hash)
    math(EXPR group "0x${hash} % ${groups}")
    set_source_files_properties(${file} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${kind}_${group})
  endforeach()
endfunction()

# chasqui_library(NAME [PRECOMPILED] [ONE_BY_ONE] [SUBDIRS dir...] [DEPS target...] [EXCLUDE regex...] [TEST_DEPS target...] [TEST_LABELS label...] [LONG_TESTS file...])
# LONG_TESTS: so long with sanitizers that they run in the release build.
function(chasqui_library name)
  cmake_parse_arguments(arg "PRECOMPILED;ONE_BY_ONE" "" "SUBDIRS;DEPS;TEST_DEPS;TEST_LABELS;LONG_TESTS;EXCLUDE" ${ARGN})
  set(patterns ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  foreach(sub ${arg_SUBDIRS})
    list(APPEND patterns ${CMAKE_CURRENT_SOURCE_DIR}/${sub}/*.cc)
  endforeach()
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  list(FILTER sources EXCLUDE REGEX "(_test|/main)\\.cc$")
  foreach(excluded ${arg_EXCLUDE})
    list(FILTER sources EXCLUDE REGEX "${excluded}")
  endforeach()
  if(sources AND NOT name IN_LIST CHASQUI_WITHOUT)
    add_library(${name} STATIC EXCLUDE_FROM_ALL ${sources})  # some serve only tests that this build does not have
    target_link_libraries(${name} PUBLIC chasqui_options ${arg_DEPS} PRIVATE chasqui_warnings)
    if(NOT arg_ONE_BY_ONE)
      chasqui_unity(${name})
    endif()
    if(arg_PRECOMPILED)
      chasqui_precompile(${name} core_pch)
    endif()
  else()
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE chasqui_options ${arg_DEPS})
  endif()
  if(arg_LONG_TESTS)
    list(TRANSFORM arg_LONG_TESTS PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    list(REMOVE_ITEM tests ${arg_LONG_TESTS})
    chasqui_test(${name}_long_test SOURCES ${arg_LONG_TESTS} DEPS ${name} ${arg_TEST_DEPS} LABELS ${arg_TEST_LABELS} release)
  endif()
  if(tests)
    chasqui_test(${name}_test SOURCES ${tests} DEPS ${name} ${arg_TEST_DEPS} LABELS ${arg_TEST_LABELS})
    if(arg_PRECOMPILED AND TARGET ${name}_test)
      chasqui_precompile(${name}_test test_pch)
    endif()
  endif()
endfunction()

# chasqui_program(NAME SOURCES file... [DEPS target...]): lands in build/<preset>/bin/
function(chasqui_program name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE chasqui_options chasqui_warnings ${arg_DEPS})
endfunction()

# chasqui_cold(TARGET...): nothing of them is hot, and with -O1 they compile in two thirds of the time.
function(chasqui_cold)
  foreach(target ${ARGN})
    target_compile_options(${target} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1>)
  endforeach()
endfunction()

# chasqui_wanted(RESULT label...): is a test with these labels part of this build?
function(chasqui_wanted result)
  set(wanted OFF)
  if(CHASQUI_FUZZ OR CHASQUI_TESTS STREQUAL none)
  elseif(CHASQUI_TESTS STREQUAL all)
    set(wanted ON)
  elseif(CHASQUI_TESTS STREQUAL dev)
    if(NOT release IN_LIST ARGN)
      set(wanted ON)
    endif()
  elseif(CHASQUI_TESTS IN_LIST ARGN)
    set(wanted ON)
  endif()
  set(${result} ${wanted} PARENT_SCOPE)
endfunction()

# chasqui_test(NAME SOURCES file... [DEPS target...] [LABELS label...] [TIMEOUT seconds] [SERIAL]): GoogleTest with its
# own main, one CTest case for each TEST.
function(chasqui_test name)
  cmake_parse_arguments(arg "SERIAL" "TIMEOUT" "SOURCES;DEPS;LABELS" ${ARGN})
  chasqui_wanted(wanted ${arg_LABELS})
  if(NOT wanted)
    return()
  endif()
  add_executable(${name} ${arg_SOURCES})
  add_dependencies(chasqui_tests ${name})
  target_link_libraries(${name} PRIVATE chasqui_options chasqui_warnings ${arg_DEPS} GTest::gtest GTest::gmock
    GTest::gtest_main ${RAPIDCHECK_LIBRARY})
  target_compile_definitions(${name} PRIVATE CHASQUI_SOURCE_DIR="${CMAKE_SOURCE_DIR}"
    CHASQUI_BIN_DIR="${CMAKE_BINARY_DIR}/bin")
  chasqui_cold(${name})
  chasqui_unity(${name})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)  # so that one that takes half a minute passes on a slow machine beside others
  endif()
  set(prefix ${CHASQUI_TEST_PREFIX})
  if(CHASQUI_TESTS STREQUAL threads)
    set(prefix tsan.)
  endif()
  # One label alone: of a list the discovery keeps the first, and takes the others for names of properties.
  set(label ${arg_LABELS})
  if(slow IN_LIST arg_LABELS)
    set(label slow)
  elseif(arg_LABELS)
    list(GET arg_LABELS 0 label)
  endif()
  set(properties TIMEOUT ${arg_TIMEOUT})
  if(label)
    list(APPEND properties LABELS ${label})
  endif()
  if(arg_SERIAL)
    list(APPEND properties RUN_SERIAL ON)
  endif()
  include(GoogleTest)
  gtest_discover_tests(${name} DISCOVERY_TIMEOUT 120 DISCOVERY_MODE PRE_TEST TEST_PREFIX "${prefix}"
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR} PROPERTIES ${properties})
endfunction()

# chasqui_fuzz(NAME SOURCES NAME_fuzz.cc [more...] [DEPS target...]): a target for libFuzzer. chasqui_fuzzers() after the
# last one makes of them all, in a build by clang with AddressSanitizer, one program with a link NAME_fuzz for each, and a
# CTest case of 10 s on its committed corpus (fuzz/corpora/NAME, dictionary fuzz/dictionaries/NAME.dict); in a build that
# has other tests, too, replay_corpora, which runs each file of the corpora once, so that an old finding is seen at once.
function(chasqui_fuzz name)
  cmake_parse_arguments(arg "" "" "SOURCES;DEPS" ${ARGN})
  list(POP_FRONT arg_SOURCES main)  # what chasqui_fuzzers writes includes it
  set_property(GLOBAL APPEND PROPERTY chasqui_fuzz_names ${name})
  set_property(GLOBAL APPEND PROPERTY chasqui_fuzz_sources ${arg_SOURCES})
  set_property(GLOBAL APPEND PROPERTY chasqui_fuzz_deps ${arg_DEPS})
endfunction()

function(chasqui_fuzzers)
  chasqui_wanted(wanted fuzz)
  if(NOT wanted AND NOT CHASQUI_FUZZ)
    return()
  endif()
  get_property(names GLOBAL PROPERTY chasqui_fuzz_names)
  get_property(sources GLOBAL PROPERTY chasqui_fuzz_sources)
  get_property(deps GLOBAL PROPERTY chasqui_fuzz_deps)
  list(REMOVE_DUPLICATES sources)
  list(REMOVE_DUPLICATES deps)
  set(targets)
  foreach(name ${names})
    string(APPEND targets "#define LLVMFuzzerTestOneInput ${name}_input\n#include \"fuzz/${name}_fuzz.cc\"\n"
      "#undef LLVMFuzzerTestOneInput\n")
    string(APPEND table "    {\"${name}\", ${name}_input},\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/corpora.cc @ONLY CONTENT
"// Every fuzz target under a name of its own. Written by cmake/chasqui.cmake.
#include \"fuzz/corpora.h\"

@targets@
const std::map<std::string_view, FuzzTarget>& fuzz_targets() {
  static const std::map<std::string_view, FuzzTarget> all = {
@table@  };
  return all;
}
")
  add_library(fuzzed STATIC ${sources} ${CMAKE_CURRENT_BINARY_DIR}/corpora.cc)
  target_link_libraries(fuzzed PUBLIC chasqui_options ${deps} PRIVATE chasqui_warnings)
  chasqui_unity(fuzzed)
  if(fuzzers)
    add_executable(fuzzers ${CMAKE_SOURCE_DIR}/fuzz/by_name.cc)
    target_link_libraries(fuzzers PRIVATE chasqui_options chasqui_warnings fuzzed)
    target_link_options(fuzzers PRIVATE -fsanitize=fuzzer)
    add_dependencies(chasqui_tests fuzzers)
    foreach(name ${names})
      set(link ${CMAKE_BINARY_DIR}/bin/${name}_fuzz)
      add_custom_command(OUTPUT ${link} COMMAND ${CMAKE_COMMAND} -E create_symlink fuzzers ${link}
        DEPENDS fuzzers COMMENT "" VERBATIM)
      add_custom_target(${name}_fuzz DEPENDS ${link})
      add_dependencies(chasqui_tests ${name}_fuzz)
      add_test(NAME fuzz.${name} COMMAND ${CMAKE_SOURCE_DIR}/fuzz/run ${link} ${name} 10
        WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
      set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 120)
    endforeach()
  endif()
  if(NOT CHASQUI_FUZZ)
    add_executable(replay_corpora ${CMAKE_SOURCE_DIR}/fuzz/replay_main.cc)
    target_link_libraries(replay_corpora PRIVATE chasqui_options chasqui_warnings fuzzed)
    add_dependencies(chasqui_tests replay_corpora)
    foreach(name ${names})
      add_test(NAME corpus.${name} COMMAND replay_corpora ${name} ${CMAKE_SOURCE_DIR}/fuzz/corpora/${name})
      set_tests_properties(corpus.${name} PROPERTIES LABELS fuzz TIMEOUT 120)
    endforeach()
  endif()
endfunction()
