# Real processes with forwarded addresses, relayed uploads and changing addresses. proxy/ runs real proxies.
chasqui_wanted(wanted deployment release)
if(NOT wanted)
  return()
endif()
chasqui_needs(chasquid chasqui shifted_clock)
foreach(scenario forwarded_for proxy_protocol office relayed_upload faulty_proxy readiness new_addresses environment
    certificate_days hung_node)
  add_test(NAME deployment.${scenario} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scenarios.py ${CMAKE_BINARY_DIR}/bin ${scenario})
  set_tests_properties(deployment.${scenario} PROPERTIES LABELS "release;deployment" TIMEOUT 400)
endforeach()
foreach(scenario certificate_renewal expired_certificates ca_replacement client_certificate grown_server backup_status
    versions)
  add_test(NAME deployment.${scenario} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cluster_warnings.py ${CMAKE_BINARY_DIR}/bin ${scenario})
  set_tests_properties(deployment.${scenario} PROPERTIES LABELS "release;deployment" TIMEOUT 400)
endforeach()
set_property(TEST deployment.office APPEND PROPERTY LABELS slow)  # it hashes 1,000 passwords
