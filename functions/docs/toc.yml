- name: Manual
  href: README.md
- name: Start
  items:
  - name: Install
    href: start/install.md
  - name: Tutorial
    href: start/tutorial.md
  - name: Concepts
    href: start/concepts.md
  - name: Coming from Spark, Flink and dbt
    href: start/coming-from.md
  - name: Laptop, cluster or Azure
    href: start/platforms.md
- name: Guides
  items:
  - name: Load data
    items:
    - name: Load files
      href: guides/load-files.md
    - name: Load data by copying blobs
      href: guides/copy-blobs.md
    - name: Query S3 and other storage
      href: guides/external-storage.md
    - name: Read and write PostgreSQL databases
      href: guides/postgres-databases.md
    - name: Share tables with other engines
      href: guides/other-engines.md
    - name: Stop bad data
      href: guides/check-data.md
  - name: Query
    items:
    - name: Run a query as a batch job
      href: guides/batch-jobs.md
    - name: Run a SQL script
      href: guides/sql-scripts.md
    - name: Find out why a query is slow
      href: guides/tune-queries.md
    - name: Connect psql, a notebook or a BI tool
      href: guides/sql-clients.md
    - name: Run a dbt project
      href: guides/dbt.md
  - name: Automate
    items:
    - name: Produce a report every month
      href: guides/monthly-report.md
    - name: Close a month
      href: guides/close-a-month.md
    - name: Run jobs on a schedule
      href: guides/schedules.md
    - name: Run several jobs as a workflow
      href: guides/workflows.md
    - name: Process only new rows
      href: guides/incremental-jobs.md
  - name: Process events
    items:
    - name: Keep a view current with live events
      href: guides/live-views.md
    - name: Run a stream
      href: guides/streams.md
    - name: Join streams
      href: guides/stream-joins.md
    - name: Get alerts from a stream
      href: guides/alerts.md
    - name: Subscribe to a view, and post events
      href: guides/subscribe.md
    - name: Keep state and set timers in C#
      href: guides/process-functions.md
    - name: Follow a changing table
      href: guides/change-data-capture.md
    - name: Read and write Kafka topics
      href: guides/kafka.md
    - name: Send a file as events
      href: guides/send-events.md
    - name: Handle late events
      href: guides/late-events.md
    - name: Change and troubleshoot a stream
      href: guides/manage-streams.md
  - name: Train models
    items:
    - name: Predict a column
      href: guides/predict-a-column.md
    - name: Train a neural network
      href: guides/train-networks.md
    - name: Recognise photos
      href: guides/recognise-photos.md
    - name: Score data with a model
      href: guides/score-data.md
    - name: Evaluate and promote models
      href: guides/evaluate-models.md
    - name: Export and import ONNX models
      href: guides/onnx-models.md
  - name: Compute
    items:
    - name: Run a program for many inputs
      href: guides/run-programs.md
    - name: Pass files to and from a program
      href: guides/program-files.md
    - name: Run MPI and PyTorch programs
      href: guides/mpi.md
    - name: Run jobs on your own machines
      href: guides/runners.md
    - name: Run a simulation
      href: guides/simulations.md
    - name: Run a climate ensemble
      href: guides/climate-ensemble.md
    - name: Compute on volunteers' machines
      href: guides/volunteer-grid.md
    - name: Align reads in volunteers' browsers
      href: guides/shared-link.md
    - name: Check volunteers' results
      href: guides/grid-trust.md
  - name: Add your own code
    items:
    - name: Use Pipeline from Python
      href: guides/python.md
    - name: Apply a C# function to groups of rows
      href: guides/csharp-functions.md
    - name: Add your own SQL functions
      href: guides/sql-functions.md
    - name: Write your own stream sink
      href: guides/custom-sinks.md
    - name: Write a simulation program
      href: guides/simulation-programs.md
    - name: Run your own code on a grid
      href: guides/grid-programs.md
    - name: Port a C program to the grid
      href: guides/porting.md
  - name: Choose an interface
    items:
    - name: Use the command line
      href: guides/command-line.md
    - name: Use the dashboard
      href: guides/dashboard.md
    - name: Call the HTTP API
      href: guides/http-api.md
    - name: Use Pipeline from .NET
      href: guides/dotnet-client.md
- name: SQL
  items:
  - name: Language
    items:
    - name: SQL statements
      href: sql/statements.md
    - name: Types
      href: sql/types.md
    - name: Transactions
      href: sql/transactions.md
    - name: PostgreSQL's dialect
      href: sql/postgres-dialect.md
  - name: Read
    items:
    - name: SELECT
      href: sql/select.md
    - name: SHOW, DESCRIBE and EXPLAIN
      href: sql/show.md
    - name: COPY TO
      href: sql/copy-to.md
  - name: Change rows
    items:
    - name: INSERT
      href: sql/insert.md
    - name: UPDATE
      href: sql/update.md
    - name: DELETE and TRUNCATE
      href: sql/delete.md
    - name: MERGE
      href: sql/merge.md
    - name: COPY INTO
      href: sql/copy-into.md
  - name: Undo a mistake
    items:
    - name: Time travel
      href: sql/time-travel.md
    - name: Restore a table
      href: sql/restore.md
    - name: DROP TABLE and UNDROP
      href: sql/drop-table.md
  - name: Define
    items:
    - name: CREATE TABLE
      href: sql/create-table.md
    - name: ALTER TABLE
      href: sql/alter-table.md
    - name: Constraints and defaults
      href: sql/constraints.md
    - name: CREATE VIEW
      href: sql/create-view.md
    - name: Materialized views
      href: sql/materialized-views.md
    - name: CREATE SCHEMA
      href: sql/create-schema.md
    - name: CREATE TYPE and CREATE DOMAIN
      href: sql/create-type.md
    - name: COMMENT ON
      href: sql/comment.md
    - name: OPTIMIZE and CLUSTER BY
      href: sql/optimize.md
    - name: GRANT, REVOKE and SHOW GRANTS
      href: sql/grant.md
  - name: Streams
    items:
    - name: CREATE SOURCE
      href: sql/create-source.md
    - name: CREATE MATERIALIZED VIEW over a source
      href: sql/create-live-view.md
    - name: CREATE SINK
      href: sql/create-sink.md
    - name: FLUSH
      href: sql/flush.md
    - name: Streaming queries
      href: sql/streaming-queries.md
    - name: Points, polygons and distances
      href: sql/geometry.md
- name: Operate
  items:
  - name: Your own machines
    items:
    - name: Run on one machine
      href: operate/single-machine.md
    - name: Run a cluster
      href: operate/cluster.md
    - name: Exchange messages between instances
      href: operate/exchange.md
    - name: Serve over TLS
      href: operate/tls.md
    - name: Built-in event hubs
      href: operate/event-hubs.md
  - name: Azure
    items:
    - name: Deploy to Azure
      href: operate/azure.md
    - name: Costs on Azure
      href: operate/azure-costs.md
    - name: Runners on Azure
      href: operate/azure-runners.md
    - name: Test for Azure on your machine
      href: operate/azure-local-testing.md
    - name: Disaster recovery on Azure
      href: operate/azure-recovery.md
    - name: Runbooks
      href: operate/runbooks.md
  - name: Day to day
    items:
    - name: Monitor the app
      href: operate/monitoring.md
    - name: Table health
      href: operate/table-health.md
    - name: Query history
      href: operate/query-history.md
    - name: Share capacity between jobs
      href: operate/scheduling.md
    - name: Back up and restore
      href: operate/backup.md
    - name: Retention and disk use
      href: operate/retention.md
  - name: Access
    items:
    - name: Secure an app
      href: operate/security.md
    - name: Users and roles
      href: operate/users.md
    - name: Control access to data
      href: operate/grants.md
    - name: Audit log
      href: operate/audit.md
  - name: Personal data
    items:
    - name: Export or erase a person's data
      href: operate/erasure.md
    - name: Pseudonymise columns
      href: operate/pseudonyms.md
    - name: Keep data in a region
      href: operate/residency.md
    - name: Share totals across regions
      href: operate/regional-totals.md
  - name: Versions
    items:
    - name: Upgrade
      href: operate/upgrade/overview.md
    - name: Upgrade to 1.7
      href: operate/upgrade/1.7.md
    - name: Upgrade to 1.6
      href: operate/upgrade/1.6.md
    - name: Upgrade to 1.5
      href: operate/upgrade/1.5.md
    - name: Upgrade to 1.4
      href: operate/upgrade/1.4.md
    - name: Upgrade to 1.3
      href: operate/upgrade/1.3.md
    - name: Upgrade to 1.2
      href: operate/upgrade/1.2.md
    - name: Upgrade to 1.1
      href: operate/upgrade/1.1.md
- name: Reference
  items:
  - name: Interfaces
    items:
    - name: Commands
      href: reference/commands.md
    - name: Routes
      href: reference/routes.md
    - name: Error codes
      href: reference/error-codes.md
    - name: Settings
      href: reference/settings.md
    - name: Orchestrators and triggers
      href: reference/triggers.md
    - name: Options and types of C# and Python functions
      href: reference/functions.md
  - name: Data
    items:
    - name: Datasets
      href: reference/datasets.md
    - name: File formats
      href: reference/file-formats.md
    - name: Load options
      href: reference/load-options.md
    - name: Connections
      href: reference/connections.md
  - name: Specs
    items:
    - name: Batch spec
      href: reference/batch-spec.md
    - name: Stream spec
      href: reference/stream-spec.md
    - name: Workflow and schedule spec
      href: reference/workflow-spec.md
    - name: Training spec
      href: reference/training-spec.md
    - name: Simulation spec
      href: reference/simulation-spec.md
    - name: Grid spec
      href: reference/grid-spec.md
    - name: Browsers as volunteers
      href: reference/grid-browsers.md
    - name: Command spec
      href: reference/command-spec.md
    - name: Release spec
      href: reference/release-spec.md
  - name: What to expect
    items:
    - name: Limits
      href: reference/limits.md
    - name: Benchmarks
      href: reference/benchmarks.md
    - name: Tested systems
      href: reference/tested-systems.md
- name: Internals
  items:
  - name: Develop
    items:
    - name: Architecture
      href: internals/architecture.md
    - name: Contributing
      href: internals/contributing.md
    - name: Testing
      href: internals/testing.md
    - name: Versions that only a deployment resolves
      href: internals/deployed-versions.md
  - name: Design
    items:
    - name: Query planning
      href: internals/query-planning.md
    - name: Shuffles
      href: internals/shuffles.md
    - name: Commits
      href: internals/commits.md
    - name: How files are loaded
      href: internals/loading.md
    - name: Stored objects
      href: internals/stored-objects.md
    - name: How streams run
      href: internals/streams.md
    - name: How training and simulations run
      href: internals/training.md
    - name: How the grid works
      href: internals/grid.md
    - name: Slot allocation
      href: internals/slots.md
    - name: Runners
      href: internals/runners.md
    - name: Local runtime
      href: internals/local-runtime.md
  - name: Security
    items:
    - name: Threat model
      href: internals/threat-model.md
    - name: Exfiltration tests of residency
      href: internals/residency-tests.md
