cmake_minimum_required(VERSION 3.25)
project(chasqui VERSION 0.1.0 LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(chasqui)

enable_testing()
if(CHASQUI_FUZZ)
  set(folders proto core fuzz)  # all that the fuzz targets need
else()
  # Ninja builds in this order. The runtime waits for web/app: later, that would leave cores idle at the end.
  set(folders proto web/app core storage net runtime cli sim fuzz bench tests web ci packaging)
endif()
foreach(folder ${folders})
  if(EXISTS ${CMAKE_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
include(profile_guided)
