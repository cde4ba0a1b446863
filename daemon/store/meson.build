store_sources = files(
  'carried_counters.cpp', 'journal_db.cpp', 'journal_reader.cpp', 'learner.cpp', 'serials.cpp', 'sqlite.cpp', 'standing_text.cpp',
  'state_db.cpp', 'storage.cpp')
