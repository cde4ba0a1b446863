report_sources = files(
  'first_answers.cpp', 'incident_report.cpp', 'journal_gaps.cpp', 'newest_report.cpp', 'past_events.cpp', 'strangers.cpp',
  'traffic_json.cpp')
