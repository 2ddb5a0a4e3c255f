// The postprovision hook deploys this, so that a failure here does not stop the deployment of the app.
metadata description = 'Alert rules. Each has a section in functions/docs/operate/runbooks.md.'

@description('Name of the azd environment.')
param environmentName string

param actionGroupName string
param location string = resourceGroup().location

@description('Email address for alerts. If empty, alerts appear only in the portal.')
param email string = ''

param workspaceName string
param systemTopicName string

@description('Host name of the Event Hubs namespace; empty if there is none.')
param eventHubsHostName string

@description('Stream lag, in events, above which an alert fires. 0 means that streams are disabled, and need no rules.')
@minValue(0)
param streamLagEvents int

var tags = { 'azd-env-name': environmentName }
var workspaceId = resourceId('Microsoft.OperationalInsights/workspaces', workspaceName)
var systemTopicId = resourceId('Microsoft.EventGrid/systemTopics', systemTopicName)
var eventHubNamespaceId = resourceId('Microsoft.EventHub/namespaces', empty(eventHubsHostName) ? 'none' : split(eventHubsHostName, '.')[0])

// The app's own figures, each sent once a minute. A rule fires for every value of its dimension by itself.
var rules = [
  {
    name: 'failed-jobs'
    displayName: 'Jobs have failed'
    severity: 2
    metric: 'pipeline.jobs.failed'
    measure: 'sum(Sum)'
    dimension: 'kind'
    threshold: 0
    window: 'PT30M'
  }
  {
    name: 'dead-lettered-events'
    displayName: 'A stream has dead-lettered events'
    severity: 2
    metric: 'pipeline.stream.dead_lettered'
    measure: 'max(Sum) - min(Sum)'
    dimension: 'stream'
    threshold: 0
    window: 'PT30M'
  }
  {
    name: 'stream-lag'
    displayName: 'Stream lag is high'
    severity: 2
    metric: 'pipeline.stream.lag'
    measure: 'min(Sum)'
    dimension: 'stream'
    threshold: streamLagEvents
    window: 'PT15M'
  }
  {
    name: 'stuck-orchestrations'
    displayName: 'Orchestrations are stuck'
    severity: 1
    metric: 'pipeline.orchestrations.stuck'
    measure: 'max(Sum)'
    dimension: 'orchestrator'
    threshold: 0
    window: 'PT30M'
  }
  {
    name: 'stream-alarms'
    displayName: 'A stream has an active alarm'
    severity: 2
    metric: 'pipeline.stream.alarms'
    measure: 'min(Sum)'
    dimension: 'stream'
    threshold: 0
    window: 'PT15M'
  }
]

resource actions 'Microsoft.Insights/actionGroups@2023-01-01' = {
  name: actionGroupName
  location: 'global'
  tags: tags
  properties: {
    enabled: true
    groupShortName: 'pipeline'
    emailReceivers: empty(email)
      ? []
      : [
          {
            name: 'operators'
            emailAddress: email
            useCommonAlertSchema: true
          }
        ]
  }
}

resource metricRules 'Microsoft.Insights/scheduledQueryRules@2023-12-01' = [
  for rule in filter(rules, rule => rule.dimension != 'stream' || streamLagEvents > 0): {
    name: rule.name
    location: location
    tags: tags
    kind: 'LogAlert'
    properties: {
      displayName: rule.displayName
      description: 'Runbook: functions/docs/operate/runbooks.md#${rule.name}.'
      severity: rule.severity
      enabled: true
      autoMitigate: true
      scopes: [workspaceId]
      // It costs a third of what five minutes do.
      evaluationFrequency: 'PT15M'
      windowSize: rule.window
      // A new workspace has no such table yet.
      skipQueryValidation: true
      criteria: {
        allOf: [
          {
            query: 'AppMetrics | where Name == \'${rule.metric}\' | summarize Value = ${rule.measure}, TimeGenerated = max(TimeGenerated) by Subject = tostring(Properties[\'${rule.dimension}\'])'
            timeAggregation: 'Maximum'
            metricMeasureColumn: 'Value'
            operator: 'GreaterThan'
            threshold: rule.threshold
            dimensions: [
              {
                name: 'Subject'
                operator: 'Include'
                values: ['*']
              }
            ]
            failingPeriods: {
              numberOfEvaluationPeriods: 1
              minFailingPeriodsToAlert: 1
            }
          }
        ]
      }
      actions: {
        actionGroups: [actions.id]
      }
    }
  }
]

resource silent 'Microsoft.Insights/scheduledQueryRules@2023-12-01' = {
  name: 'silent-app'
  location: location
  tags: tags
  kind: 'LogAlert'
  properties: {
    displayName: 'The app has stopped reporting metrics'
    description: 'Runbook: functions/docs/operate/runbooks.md#silent-app.'
    severity: 1
    enabled: true
    autoMitigate: true
    scopes: [workspaceId]
    evaluationFrequency: 'PT15M'
    windowSize: 'PT30M'
    skipQueryValidation: true
    criteria: {
      allOf: [
        {
          query: 'AppMetrics | where Name == \'pipeline.orchestrations.running\''
          timeAggregation: 'Count'
          operator: 'LessThan'
          threshold: 1
          failingPeriods: {
            numberOfEvaluationPeriods: 1
            minFailingPeriodsToAlert: 1
          }
        }
      ]
    }
    actions: {
      actionGroups: [actions.id]
    }
  }
}

resource undelivered 'Microsoft.Insights/metricAlerts@2018-03-01' = {
  name: 'undelivered-uploads'
  location: 'global'
  tags: tags
  properties: {
    description: 'Event Grid could not deliver upload notifications. Runbook: functions/docs/operate/runbooks.md#undelivered-uploads.'
    severity: 2
    enabled: true
    autoMitigate: true
    scopes: [systemTopicId]
    evaluationFrequency: 'PT5M'
    windowSize: 'PT15M'
    criteria: {
      'odata.type': 'Microsoft.Azure.Monitor.SingleResourceMultipleMetricCriteria'
      allOf: [
        {
          name: 'dead-lettered'
          criterionType: 'StaticThresholdCriterion'
          metricName: 'DeadLetteredCount'
          metricNamespace: 'Microsoft.EventGrid/systemTopics'
          operator: 'GreaterThan'
          threshold: 0
          timeAggregation: 'Total'
        }
      ]
    }
    actions: [
      {
        actionGroupId: actions.id
      }
    ]
  }
}

resource throttled 'Microsoft.Insights/metricAlerts@2018-03-01' = if (!empty(eventHubsHostName)) {
  name: 'throttled-hubs'
  location: 'global'
  tags: tags
  properties: {
    description: 'The Event Hubs namespace is throttling requests. Runbook: functions/docs/operate/runbooks.md#throttled-hubs.'
    severity: 2
    enabled: true
    autoMitigate: true
    scopes: [eventHubNamespaceId]
    evaluationFrequency: 'PT5M'
    windowSize: 'PT15M'
    criteria: {
      'odata.type': 'Microsoft.Azure.Monitor.SingleResourceMultipleMetricCriteria'
      allOf: [
        {
          name: 'throttled'
          criterionType: 'StaticThresholdCriterion'
          metricName: 'ThrottledRequests'
          metricNamespace: 'Microsoft.EventHub/namespaces'
          operator: 'GreaterThan'
          threshold: 0
          timeAggregation: 'Total'
        }
      ]
    }
    actions: [
      {
        actionGroupId: actions.id
      }
    ]
  }
}
