metadata description = 'Data storage account, with soft delete and either blob versioning or a hierarchical namespace.'

import { roles } from 'roles.bicep'
import { Tags } from 'types.bicep'

param name string
param location string
param tags Tags

@description('Principal id of the managed identity of the app.')
param principalId string

@description('Name of the managed identity. It is known before deployment, so role assignment names derive from it.')
param identityName string

@description('Use zone-redundant storage.')
param zoneRedundant bool

param publicNetworkAccess 'Enabled' | 'Disabled'

param containerNames string[]

@description('Days for which deleted and overwritten blobs can be restored.')
@minValue(1)
@maxValue(365)
param retentionInDays int

@description('Use a hierarchical namespace, which excludes blob versioning. Azure rejects a change on an existing account.')
param hierarchicalNamespace bool

@description('Object ids of the users, groups and applications that may read the datasets.')
param readerIds string[]

@description('Object ids of those that may copy blobs into the datasets, and specs into the inbox and the subscriptions.')
param writerIds string[]

param workspaceId string

// Receipts, and manifests of uploads. The app's sweep relies on them for 28 days.
var temporaryPrefixes = ['jobs/receipts/', 'jobs/uploads/']

// Working files of jobs, schedules and lists of alerts are rewritten and removed all the time.
var shortLivedPrefixes = ['jobs/', 'schedules/', 'stream-alerts/', 'streams/']

var temporaryRules = [
  {
    name: 'temporary-blobs'
    enabled: true
    type: 'Lifecycle'
    definition: {
      filters: {
        blobTypes: ['blockBlob']
        prefixMatch: temporaryPrefixes
      }
      actions: {
        baseBlob: {
          delete: {
            daysAfterModificationGreaterThan: 30
          }
        }
      }
    }
  }
]

var versionRules = [
  {
    name: 'versions-of-working-files'
    enabled: true
    type: 'Lifecycle'
    definition: {
      filters: {
        blobTypes: ['blockBlob']
        prefixMatch: shortLivedPrefixes
      }
      actions: {
        version: {
          delete: {
            daysAfterCreationGreaterThan: 1
          }
        }
      }
    }
  }
  {
    name: 'versions-of-data'
    enabled: true
    type: 'Lifecycle'
    definition: {
      filters: {
        blobTypes: ['blockBlob']
      }
      actions: {
        version: {
          delete: {
            daysAfterCreationGreaterThan: retentionInDays
          }
        }
      }
    }
  }
]

resource account 'Microsoft.Storage/storageAccounts@2025-01-01' = {
  name: name
  location: location
  tags: tags
  kind: 'StorageV2'
  sku: {
    name: zoneRedundant ? 'Standard_ZRS' : 'Standard_LRS'
  }
  properties: {
    accessTier: 'Hot'
    allowBlobPublicAccess: false
    allowCrossTenantReplication: false
    allowSharedKeyAccess: false
    defaultToOAuthAuthentication: true
    // Left out unless it is wanted, as in accounts that were created without it.
    ...(hierarchicalNamespace ? { isHnsEnabled: true } : {})
    minimumTlsVersion: 'TLS1_2'
    supportsHttpsTrafficOnly: true
    publicNetworkAccess: publicNetworkAccess
    networkAcls: {
      bypass: 'AzureServices'
      defaultAction: publicNetworkAccess == 'Enabled' ? 'Allow' : 'Deny'
    }
  }
}

resource blobs 'Microsoft.Storage/storageAccounts/blobServices@2025-01-01' = {
  parent: account
  name: 'default'
  properties: {
    isVersioningEnabled: !hierarchicalNamespace
    deleteRetentionPolicy: {
      enabled: true
      days: retentionInDays
    }
    containerDeleteRetentionPolicy: {
      enabled: true
      days: retentionInDays
    }
  }
}

resource containers 'Microsoft.Storage/storageAccounts/blobServices/containers@2025-01-01' = [
  for container in containerNames: {
    parent: blobs
    name: container
    properties: {
      publicAccess: 'None'
    }
  }
]

resource lifecycle 'Microsoft.Storage/storageAccounts/managementPolicies@2025-01-01' = {
  parent: account
  name: 'default'
  dependsOn: [
    blobs // Versions can be named in a policy only where they are kept.
  ]
  properties: {
    policy: {
      rules: concat(temporaryRules, hierarchicalNamespace ? [] : versionRules)
    }
  }
}

// The whole account: the blob trigger's extension asks the account itself. The queue role is for what the extension gives up on, which
// it notes in a queue beside the data.
resource assignments 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for role in [roles.storageBlobDataOwner, roles.storageQueueDataContributor]: {
    scope: account
    name: guid(account.id, identityName, role)
    properties: {
      principalId: principalId
      principalType: 'ServicePrincipal'
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', role)
    }
  }
]

resource datasets 'Microsoft.Storage/storageAccounts/blobServices/containers@2025-01-01' existing = {
  parent: blobs
  name: 'datasets'
}

// One container only: the account also holds keys and the audit log.
resource readers 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for id in readerIds: {
    scope: datasets
    name: guid(datasets.id, id, roles.storageBlobDataReader)
    properties: {
      principalId: id
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.storageBlobDataReader)
    }
    dependsOn: [
      containers
    ]
  }
]

resource jobs 'Microsoft.Storage/storageAccounts/blobServices/containers@2025-01-01' existing = {
  parent: blobs
  name: 'jobs'
}

// Shared keys are off, and even the owner of a subscription has no right to data.
resource datasetWriters 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for id in writerIds: {
    scope: datasets
    name: guid(datasets.id, id, roles.storageBlobDataContributor)
    properties: {
      principalId: id
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.storageBlobDataContributor)
    }
    dependsOn: [
      containers
    ]
  }
]

resource jobWriters 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for id in writerIds: {
    scope: jobs
    name: guid(jobs.id, id, roles.storageBlobDataContributor)
    properties: {
      principalId: id
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.storageBlobDataContributor)
    }
    dependsOn: [
      containers
    ]
  }
]

// Fabric and Unity Catalog read with user delegation keys, which only the account issues. This role gives no access to data.
resource delegators 'Microsoft.Authorization/roleAssignments@2022-04-01' = [
  for id in readerIds: {
    scope: account
    name: guid(account.id, id, roles.storageBlobDelegator)
    properties: {
      principalId: id
      roleDefinitionId: subscriptionResourceId('Microsoft.Authorization/roleDefinitions', roles.storageBlobDelegator)
    }
  }
]

resource diagnostics 'Microsoft.Insights/diagnosticSettings@2021-05-01-preview' = {
  scope: blobs
  name: 'to-workspace'
  properties: {
    workspaceId: workspaceId
    logs: [
      {
        category: 'StorageDelete'
        enabled: true
      }
    ]
    metrics: [
      {
        category: 'Transaction'
        enabled: true
      }
    ]
  }
}

output id string = account.id
output name string = account.name
output blobEndpoint string = account.properties.primaryEndpoints.blob
output queueEndpoint string = account.properties.primaryEndpoints.queue
