# What is installed beside the two programs: the unit, manual pages, completions, alert rules, examples, the pages of docs/.
# The manuals and the editors' schema are made from the one description of the configuration and from fairwayctl's help.
prefix = get_option('prefix')
lib = prefix == '/usr' ? '/lib' : prefix / 'lib' # where systemd looks: /lib and /usr/lib, or /usr/local/lib
doc = prefix / get_option('datadir') / 'doc' / 'fairway'

configure_file(input: 'systemd/fairwayd.service.in', output: 'fairwayd.service',
  configuration: {'SBINDIR': prefix / get_option('sbindir'), 'BINDIR': prefix / get_option('bindir')},
  install_dir: lib / 'systemd' / 'system')
install_data('systemd/fairway.sysusers.conf', rename: 'fairway.conf', install_dir: prefix / 'lib' / 'sysusers.d')
install_data('systemd/fairway.tmpfiles.conf', rename: 'fairway.conf', install_dir: prefix / 'lib' / 'tmpfiles.d')

python = find_program('python3')
manual = [python, '-B', files('manual/manual.py'), fairwayctl, meson.project_version()]
manual_py = files('manual/manual.py', 'manual/descriptions.py', 'manual/json_schema.py', 'manual/man_pages.py')
manuals = [
  custom_target('fairwayd.8', input: 'manual/fairwayd.8.in', output: 'fairwayd.8', capture: true,
    command: manual + ['daemon', '@INPUT@'], depend_files: manual_py,
    install: true, install_dir: get_option('mandir') / 'man8'),
  custom_target('fairwayctl.1', input: 'manual/fairwayctl.1.in', output: 'fairwayctl.1', capture: true,
    command: manual + ['ctl', '@INPUT@'], depend_files: manual_py,
    install: true, install_dir: get_option('mandir') / 'man1'),
  custom_target('fairway.yaml.5', input: ['manual/fairway.yaml.5.in', 'examples/quickstart.yaml'], output: 'fairway.yaml.5',
    capture: true, command: manual + ['yaml', '@INPUT@'], depend_files: manual_py,
    install: true, install_dir: get_option('mandir') / 'man5'),
  custom_target('fairway.schema.json', output: 'fairway.schema.json', capture: true,
    command: manual + ['schema'], depend_files: manual_py,
    install: true, install_dir: get_option('datadir') / 'fairway'),
]

# What a package holds, without the tests: ninja package && meson install --no-rebuild
alias_target('package', fairwayd, fairwayctl, manuals)

bash_completions = get_option('datadir') / 'bash-completion' / 'completions'
install_data('completions/fairwayctl', install_dir: bash_completions)
other_shells = {'_fairwayctl': 'zsh' / 'vendor-completions', 'fairwayctl.fish': 'fish' / 'vendor_completions.d'}
foreach file, place : other_shells
  configure_file(input: 'completions' / file, output: file, install_dir: get_option('datadir') / place,
    configuration: {'BASH_COMPLETION': prefix / bash_completions / 'fairwayctl'})
endforeach
install_data('openapi/fairway.yaml', rename: 'fairway-api.yaml', install_dir: get_option('datadir') / 'fairway')
# The alert rules are in the chart, whose folder must be complete. prometheus/ has a link to them.
install_data('helm/fairway/fairway-rules.yml', 'helm/fairway/fairway-health-rules.yml', 'prometheus/alertmanager.yml',
  install_dir: get_option('datadir') / 'fairway')
install_data('prometheus/alertmanager-slack.yml', 'prometheus/alertmanager-teams.yml', 'prometheus/alertmanager-pagerduty.yml',
  'prometheus/fairway.tmpl', install_dir: get_option('datadir') / 'fairway')
install_data('systemd/late-address.conf', install_dir: get_option('datadir') / 'fairway')
install_data('grafana/fairway.json', rename: 'fairway-dashboard.json', install_dir: get_option('datadir') / 'fairway')
install_data('debian/fairway.yaml', install_dir: get_option('datadir') / 'fairway') # to begin with: /etc/fairway/fairway.yaml
install_data('../README.md', '../CHANGELOG.md', '../SECURITY.md', '../ARCHITECTURE.md', '../CONTRIBUTING.md', install_dir: doc)
install_subdir('examples', install_dir: doc)
install_subdir('recipes', install_dir: doc)
install_subdir('terraform', install_dir: get_option('datadir') / 'fairway')
install_subdir('../docs', install_dir: doc)

shared_hooks = ['shared.sh', 'cut_off.sh', 'on_machine.sh', 'remote_call.sh', 'read_settings.sh', 'jobs.sh', 'agents.sh', 'commands.sh',
  'fence_driver.sh', 'test-fence.sh', 'fence_test_daemon.sh', 'fence_test_machines.sh', 'fence_test_power.sh', 'fence_test_status.jq']
boot_fence = ['boot-fence.sh', 'at_boot.sh']
postgres_hooks = ['lost_writes.sh', 'unlogged.sh']
foreach product : ['postgresql', 'patroni', 'mysql']
  linked = shared_hooks + (product == 'patroni' ? [] : boot_fence) + (product == 'mysql' ? [] : postgres_hooks)
  programs = prefix / 'libexec' / 'fairway' / product # fairwayd looks here, whatever libexecdir is
  install_subdir('runbooks' / product, strip_directory: true, exclude_files: linked + ['sites.conf'], install_dir: programs)
  foreach file : linked
    install_data('runbooks' / file, install_dir: programs)
  endforeach
  install_data('runbooks' / product / 'sites.conf', install_dir: doc / 'examples' / 'runbook' / product)
endforeach

# The hooks for cold standbys share most of their programs, to which the source tree has links.
foreach product : ['rbd', 'postgresql-backup']
  programs = prefix / 'libexec' / 'fairway' / product
  install_subdir('runbooks/cold', strip_directory: true, install_dir: programs)
  foreach file : shared_hooks + [product / 'common.sh', product / 'machine.sh', product / 'rejoin.sh']
    install_data('runbooks' / file, install_dir: programs)
  endforeach
  install_data('runbooks' / product / 'sites.conf', install_dir: doc / 'examples' / 'runbook' / product)
endforeach

foreach file : ['start.sh', 'restore.sh', 'proof.sh']
  install_data('runbooks/postgresql-backup' / file, install_dir: prefix / 'libexec' / 'fairway' / 'postgresql-backup')
endforeach

install_subdir('deployments', exclude_files: ['.shellcheckrc'], install_dir: doc / 'packaging')
install_subdir('ansible', exclude_files: ['.ansible-lint'], install_dir: get_option('datadir') / 'fairway')
install_symlink('ansible', pointing_to: '../../../fairway/ansible', install_dir: doc / 'packaging')

# The pages link to these folders as they lie in the repository.
foreach folder, place : {'examples': 'examples', 'recipes': 'recipes', 'runbooks': 'examples/runbook'}
  install_symlink(folder, pointing_to: '..' / place, install_dir: doc / 'packaging')
endforeach
