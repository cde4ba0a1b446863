page_sources = files(
  'alarm_reference.cpp', 'decisions.cpp', 'event_index.cpp', 'graph.cpp', 'html.cpp', 'incidents.cpp', 'journal_lines.cpp',
  'name_servers.cpp', 'overview.cpp', 'service.cpp', 'service_groups.cpp', 'service_table.cpp', 'services.cpp', 'sites.cpp',
  'timeline.cpp', 'watched.cpp')

page_assets = custom_target('assets.cpp', output: 'assets.cpp', capture: true,
  input: ['style.css', 'live.js', 'icon.svg'],
  command: [find_program('python3'), '-B', files('embed.py'), 'style_css=@INPUT0@', 'live_js=@INPUT1@', 'icon_svg=@INPUT2@'])
