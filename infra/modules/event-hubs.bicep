metadata description = 'Event Hubs namespace and hubs. Each hub has one consumer group for the triggers and one for replaying missed events.'

import { roles } from 'roles.bicep'
import { Tags } from 'types.bicep'

param name string
param location string
param tags Tags

@description('Principal id of the managed identity of the app.')
param principalId string

@description('Name of the managed identity. It is known before deployment, so role assignment names derive from it.')
param identityName string

param hubNames string[]

@description('The hubs that streams read.')
param inputHubNames string[]

@description('Object ids of the users, groups and applications that may send to the input hubs.')
param senderIds string[]

@description('Partitions per hub, which is the max number of instances that process it. Cannot be changed later on the standard tier.')
@minValue(1)
@maxValue(32)
param partitions int

@description('Event retention in hours, which limits how far back a stream can be replayed.')
@minValue(1)
@maxValue(168)
param retentionInHours int

@description('Initial throughput units. Each allows 1 MB or 1,000 events per second of ingress, and 2 MB of egress.')
@minValue(1)
@maxValue(40)
param throughputUnits int

@description('Max throughput units for auto-inflate.')
@minValue(1)
@maxValue(40)
param maximumThroughputUnits int

param consumerGroup string
param replayGroup string

param publicNetworkAccess 'Enabled' | 'Disabled'

param workspaceId string

var hubGroups = flatten(map(hubNames, hub => [
  {
    hub: hub
    group: consumerGroup
  }
  {
    hub: hub
    group: replayGroup
  }
]))

var hubRoles = flatten(map(hubNames, hub => [
  {
    hub: hub
    role: roles.eventHubsDataReceiver
  }
  {
    hub: hub
    role: roles.eventHubsDataSender
  }
]))

var senders = flatten(map(inputHubNames, hub => map(senderIds, id => {
  hub: hub
  id: id
})))

resource namespace 'Microsoft.EventHub/namespaces@2024-01-01' = {
  name: name
  location: location
  tags: tags
  sku: {
    name: 'Standard'
    tier: 'Standard'
    capacity: throughputUnits
  }
  properties: {
    disableLocalAuth: true
    isAutoInflateEnabled: maximumThroughputUnits > throughputUnits
    maximumThroughputUnits: maximumThroughputUnits > throughputUnits ? maximumThroughputUnits : 0
    minimumTlsVersion: '1.2'
    publicNetworkAccess: publicNetworkAccess
  }
}

resource network 'Microsoft.EventHub/namespaces/networkRuleSets@2024-01-01' = {
  parent: namespace
  name: 'default'
  properties: {
    defaultAction: publicNetworkAccess == 'Enabled' ? 'Allow' : 'Deny'
    publicNetworkAccess: publicNetworkAccess
    // Event Grid delivers uploads here with an identity of its own.
    trustedServiceAccessEnabled: true
  }
}

resource hubs 'Microsoft.EventHub/namespaces/eventhubs@2024-01-01' = [
  for hub in hubNames: {
    parent: namespace
    name: hub
    properties: {
      partitionCount: partitions
      retentionDescription: {
        cleanupPolicy: 'Delete'
        retentionTimeInHours: retentionInHours
      }
    }
  }
]

resource groups 'Microsoft.EventHub/namespaces/eventhubs/consumergroups@2024-01-01' = [
  for entry in hubGroups: {
    name: '${name}/${entry.hub}/${entry.group}'
    dependsOn: [
      hubs
    ]
  }
]

resource hub 'Microsoft.EventHub/namespaces/eventhubs@2024-01-01' existing = [
  for entry in hubRoles: {
    parent: namespace
    name: entry.hub
  }
]

resource assignments 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for (entry, index) in hubRoles: {
    scope: hub[index]
    name: guid(namespace.id, entry.hub, identityName, entry.role)
    properties: {
      principalId: principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', entry.role)
    }
    dependsOn: [
      hubs
    ]
  }
]

resource inputHub 'Microsoft.EventHub/namespaces/eventhubs@2024-01-01' existing = [
  for sender in senders: {
    parent: namespace
    name: sender.hub
  }
]

// Keys are disabled, so only a role allows sending. Without a principal type, Azure accepts any.
resource senderAssignments 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for (sender, index) in senders: {
    scope: inputHub[index]
    name: guid(namespace.id, sender.hub, sender.id, roles.eventHubsDataSender)
    properties: {
      principalId: sender.id
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.eventHubsDataSender)
    }
    dependsOn: [
      hubs
    ]
  }
]

resource diagnostics 'Microsoft.Insights/diagnosticSettings@2021-05-01-preview' = {
  scope: namespace
  name: 'to-workspace'
  properties: {
    workspaceId: workspaceId
    logs: [
      {
        category: 'OperationalLogs'
        enabled: true
      }
      {
        category: 'RuntimeAuditLogs'
        enabled: true
      }
    ]
    metrics: [
      {
        category: 'AllMetrics'
        enabled: true
      }
    ]
  }
}

output id string = namespace.id
output name string = namespace.name
output hostName string = split(split(namespace.properties.serviceBusEndpoint, '/')[2], ':')[0]
