rule_files: [../../../samples/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy app with a busy stream, a paused one and one slow scrape
    interval: 1m
    input_series:
      - { series: 'up{job="pipeline"}', values: 1+0x20 }
      - { series: pipeline_up, values: 1 1 0 1+0x17 }
      - { series: 'pipeline_cluster_member_up{member="a"}', values: 1+0x20 }
      - { series: 'pipeline_cluster_role_members{role="hubs"}', values: 1+0x20 }
      - { series: 'pipeline_jobs_recent_failures{kind="batch"}', values: 0+0x20 }
      - { series: 'pipeline_table_stale{table="gold"}', values: 0+0x20 }
      - { series: 'pipeline_stream_lag{stream="busy"}', values: 9+0x20 }
      - { series: 'pipeline_stream_running{stream="busy"}', values: 1+0x20 }
      - { series: 'pipeline_stream_events_total{stream="busy"}', values: 0+5x20 }
      - { series: 'pipeline_stream_lag{stream="paused"}', values: 9+0x20 }
      - { series: 'pipeline_stream_running{stream="paused"}', values: 0+0x20 }
      - { series: 'pipeline_stream_events_total{stream="paused"}', values: 5+0x20 }
    promql_expr_test:
      - { expr: 'max_over_time(ALERTS{alertstate="firing"}[20m])', eval_time: 20m, exp_samples: [] }
  - name: every fault, seen by two members
    interval: 1m
    input_series:
      - { series: 'up{job="pipeline", instance="a"}', values: 1 0+0x19 }
      - { series: 'pipeline_up{instance="b"}', values: 1 0+0x19 }
      - { series: 'pipeline_cluster_member_up{member="a", instance="c"}', values: 1 0+0x19 }
      - { series: 'pipeline_cluster_member_up{member="a", instance="d"}', values: 1 0+0x19 }
      - { series: 'pipeline_cluster_role_members{role="hubs"}', values: 1 0+0x19 }
      - { series: 'pipeline_jobs_recent_failures{kind="batch"}', values: 0 1+0x19 }
      - { series: 'pipeline_table_stale{table="gold"}', values: 0 1+0x19 }
      - { series: 'pipeline_stream_up{stream="blind"}', values: 1 0+0x19 }
      - { series: 'pipeline_stream_alarms{stream="stuck"}', values: 0 1+0x19 }
      - { series: 'pipeline_stream_lag{stream="stuck"}', values: 0+9x20 }
      - { series: 'pipeline_stream_running{stream="stuck"}', values: 1+0x20 }
      - { series: 'pipeline_stream_events_total{stream="stuck"}', values: 5+0x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="PipelineUnreachable"}', value: 1 }
          - { labels: '{alertname="PipelineStorageDown"}', value: 1 }
          - { labels: '{alertname="PipelineMemberDown"}', value: 1 }
          - { labels: '{alertname="PipelineRoleUnheld"}', value: 1 }
          - { labels: '{alertname="PipelineStreamUnknown"}', value: 1 }
          - { labels: '{alertname="PipelineStreamAlarm"}', value: 1 }
          - { labels: '{alertname="PipelineStreamStalled"}', value: 1 }
          - { labels: '{alertname="PipelineTableStale"}', value: 1 }
          - { labels: '{alertname="PipelineJobsFailed"}', value: 1 }
  - name: no target at all
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="PipelineUnreachable"}', value: 1 }]
