store_sources = files(
  'carried_counters.cpp', 'journal_db.cpp', 'journal_reader.cpp', 'learner.cpp', 'serials.cpp', 'sqlite.cpp', 'standing_text.cpp',
  'state_db.cpp', 'storage.cpp', 'traffic_db.cpp', 'traffic_format.cpp', 'traffic_log.cpp', 'traffic_reader.cpp')
