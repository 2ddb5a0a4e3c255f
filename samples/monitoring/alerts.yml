# Alert rules for Prometheus. They expect the scrape job "pipeline", with every member as a target.
groups:
  - name: pipeline
    rules:
      - alert: PipelineUnreachable
        expr: up{job="pipeline"} == 0 or absent(up{job="pipeline"})
        for: 2m
        labels: { severity: critical }
        annotations: { summary: An instance cannot be scraped. }
      - alert: PipelineStorageDown
        expr: pipeline_up == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: An instance cannot use its store or its task hub. }
      - alert: PipelineMemberDown
        expr: max by (member) (pipeline_cluster_member_up) == 0
        for: 2m
        labels: { severity: warning }
        annotations: { summary: A member sends no heartbeats. }
      - alert: PipelineRoleUnheld
        expr: max by (role) (pipeline_cluster_role_members) == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: No member holds a role. Run 'pipeline cluster'. }
      - alert: PipelineStreamUnknown
        expr: max by (stream) (pipeline_stream_up) == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: A stream's state or hub cannot be read. }
      - alert: PipelineStreamAlarm
        expr: max by (stream) (pipeline_stream_alarms) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: A stream has an alarm. Run 'pipeline stream NAME'. }
      - alert: PipelineStreamStalled
        expr: >
          max by (stream) (pipeline_stream_lag) > 0
          and max by (stream) (changes(pipeline_stream_events_total[5m])) == 0
          and max by (stream) (pipeline_stream_running) == 1
        for: 5m
        labels: { severity: critical }
        annotations: { summary: A running stream does not process the events that wait. }
      - alert: PipelineTableStale
        expr: max by (table) (pipeline_table_stale) > 0
        for: 2m
        labels: { severity: warning }
        annotations: { summary: A table misses its freshness target. Run 'pipeline lineage'. }
      - alert: PipelineJobsFailed
        expr: max by (kind) (pipeline_jobs_recent_failures) > 0
        labels: { severity: warning }
        annotations: { summary: Jobs have failed in the last hour. }
