// The routes for reports, retention and the audit log. core/api/routes.h explains the columns.
#pragma once

#define CHASQUI_MODERATION_ROUTES(X)                                                                                \
  X(create_report, "POST", "/v1/reports", Person, CreateReportRequest, Report, 201, "Report a message or a person") \
  X(list_reports, "GET", "/v1/admin/reports", Admin, ListReportsRequest, ReportPage, 200,                           \
    "List reports, newest first")                                                                                   \
  X(open_report_files, "POST", "/v1/admin/reports/{id}/file-access", Admin, IdRequest, Empty, 204,                  \
    "Allow yourself to download a reported message's files for ten minutes")                                        \
  X(resolve_report, "POST", "/v1/admin/reports/{id}/resolve", Admin, ResolveReportRequest, Empty, 204,              \
    "Resolve a report")                                                                                             \
  X(get_retention, "GET", "/v1/admin/retention", Admin, Empty, Retention, 200, "Get the retention period")          \
  X(set_retention, "PUT", "/v1/admin/retention", Admin, Retention, Retention, 200, "Set the retention period")      \
  X(preview_retention, "GET", "/v1/admin/retention/preview", Admin, RetentionPreviewRequest, RetentionPreview, 200, \
    "Count what a retention period would erase")                                                                    \
  X(list_audit, "GET", "/v1/admin/audit", Admin, ListAuditRequest, AuditPage, 200, "Read the audit log, newest first")
