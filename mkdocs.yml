# The manual as a site: deploy/python --with deploy/site -m mkdocs build (or serve)
site_name: Stator
site_description: The manual of Stator, a DynamoDB-compatible distributed database
site_dir: build/site
dev_addr: 127.0.0.1:4000  # the default port, 8000, is Stator's too

strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false  # the theme would load its fonts from another host
  icon:
    logo: material/database
  features:
    - content.code.copy
    - navigation.footer
    - navigation.tabs
    - search.highlight
    - toc.follow
    - toc.integrate  # one sidebar leaves room for wide output

extra_css:
  - site.css

plugins:
  - meta
  - search

hooks:
  - deploy/site/source_links.py

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences:
      relaxed_headers: true  # as on GitHub, more words may follow the language of a block
  - toc:
      permalink: true
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

nav:
  - Home: README.md
  - Start:
      - Install: start/install.md
      - Tutorial: start/tutorial.md
  - Concepts:
      - How Stator works: concepts/how_it_works.md
      - Guarantees: concepts/guarantees.md
      - Glossary: concepts/glossary.md
  - Develop:
      - SDKs: develop/sdks.md
      - Migrating: develop/migrating.md
      - Moving live tables: develop/copy.md
      - Testing: develop/testing.md
      - Shared test server: develop/shared_server.md
      - Tables at start-up: develop/init.md
      - Console: develop/console.md
      - Tables: develop/tables.md
      - Importing files: develop/import.md
      - Bulk put: develop/bulk_put.md
      - PartiQL: develop/partiql.md
      - Changing and repairing data: develop/repair.md
      - Streams: develop/streams.md
      - Transactions: develop/transactions.md
      - Vector search: develop/vectors.md
      - Troubleshooting: develop/troubleshooting.md
  - Operate:
      - Running a cluster: operate/cluster.md
      - Several machines: operate/machines.md
      - Sizing a cluster: operate/sizing.md
      - Security: operate/security.md
      - Replacing certificates and keys: operate/key_rotation.md
      - Monitoring: operate/monitoring.md
      - Runbook: runbook.md
      - Backups: operate/backups.md
      - Exports and imports: operate/exports.md
      - Full and damaged disks: operate/disks.md
      - Recovery: operate/recovery.md
      - Upgrading: operate/upgrading.md
      - Changelog and upgrade steps: CHANGELOG.md
      - Global tables: operate/global_tables.md
      - Throttling: operate/throttling.md
      - Auto scaling: operate/auto_scaling.md
      - Hot keys: operate/insights.md
      - Slow requests and overload: operate/requests.md
  - Reference:
      - Commands: reference/commands.md
      - Configuration: reference/configuration.md
      - AWS credentials: reference/aws_credentials.md
      - Compatibility: reference/compatibility.md
      - Limits: reference/limits.md
      - Permissions: reference/permissions.md
      - Streams: reference/streams.md
      - Security reference: reference/security.md
      - Audit log: reference/audit_log.md
      - Backup reference: reference/backups.md
      - Global table reference: reference/global_tables.md
      - Faults and resets: reference/faults.md
      - Metrics: reference/metrics.md
      - Performance: reference/performance.md
  - Internals:
      - Overview: internals/README.md
      - Getting started:
          - internals/hacking.md
          - internals/architecture.md
          - internals/life_of_a_put.md
          - internals/glossary.md
          - internals/adding_an_operation.md
          - internals/jobs.md
      - Replication:
          - internals/raft.md
          - internals/protocols.md
          - internals/writes.md
          - internals/transactions.md
          - internals/link.md
      - Storage:
          - internals/storage_format.md
          - internals/versions.md
          - internals/compaction.md
          - internals/leveldb.md
          - internals/space.md
      - Managing the cluster:
          - internals/planner.md
          - internals/load.md
          - internals/splits.md
          - internals/health.md
          - internals/recovery.md
      - Features:
          - internals/indexes.md
          - internals/vectors.md
          - internals/streams.md
          - internals/backups.md
          - internals/bulk_puts.md
          - internals/regions.md
          - internals/strong_tables.md
          - internals/copy.md
          - internals/console.md
      - Resources and performance:
          - internals/resources.md
          - internals/bounds.md
          - internals/scale.md
          - internals/benchmarks.md
      - Testing:
          - internals/fault_tests.md
          - internals/simulation.md
