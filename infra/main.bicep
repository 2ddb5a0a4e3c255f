targetScope = 'subscription'

metadata description = 'Pipeline on Azure: function app, storage, event hubs, task hub and monitoring.'

@minLength(1)
@maxLength(64)
@description('Name of the environment, from which all resource names derive.')
param environmentName string

// The regions with Flex Consumption. To find newer ones: az functionapp list-flexconsumption-locations
@allowed([
  'australiaeast'
  'australiasoutheast'
  'brazilsouth'
  'canadacentral'
  'centralindia'
  'centralus'
  'eastasia'
  'eastus'
  'eastus2'
  'francecentral'
  'germanywestcentral'
  'italynorth'
  'japaneast'
  'koreacentral'
  'northcentralus'
  'northeurope'
  'norwayeast'
  'southafricanorth'
  'southcentralus'
  'southeastasia'
  'southindia'
  'spaincentral'
  'swedencentral'
  'uaenorth'
  'uksouth'
  'ukwest'
  'westcentralus'
  'westeurope'
  'westus'
  'westus2'
  'westus3'
])
@description('Region for all resources. Data stays in this region.')
@metadata({
  azd: {
    type: 'location'
  }
})
param location string

@description('Deploy into a virtual network with private endpoints and DNS, and disable public access. The app must then be deployed from inside the network.')
param vnetEnabled bool

@description('Address space of the virtual network, if enabled.')
param vnetAddressPrefix string

@description('Storage endpoint suffix for private DNS zones: core.windows.net in the public cloud.')
param storageSuffix string

@description('Durable Functions backend: the host storage account or a Durable Task Scheduler.')
param durableBackend 'azureStorage' | 'durableTaskScheduler'

@description('Name of the task hub. Empty means pipeline.')
param taskHub string = ''

@description('Pricing tier of the Durable Task Scheduler.')
param durableTaskSku 'Consumption' | 'Dedicated'

@description('Size of an Azure Managed Redis for the messages of simulations and trainings, such as Balanced_B0, or none.')
param redisSku string

@description('Spread storage and instances over three availability zones, and give a dedicated scheduler three capacity units.')
param zoneRedundant bool

@description('Instance memory in MB.')
param instanceMemoryMB 2048 | 4096

@description('Max instances per scaling group of functions.')
@minValue(1)
@maxValue(1000)
param maximumInstanceCount int

@description('Cores of the regional Flex Consumption quota that the app can use.')
@minValue(2)
param coreQuota int = 250

@description('Always-ready instances, as comma-separated GROUP=COUNT pairs: http=1,durable=1,function:StreamHub1=2.')
param alwaysReady string = ''

@description('Run streams, from event hubs or Kafka. auto runs them if there is an input hub.')
param streams 'auto' | 'true' | 'false' = 'auto'

@description('Scale streams out by the triggers of their hubs. If false, one instance runs them all in rounds, which costs a small flow less.')
param streamScaleOut 'true' | 'false' = 'true'

@description('Comma-separated input hubs for streams, at most four, or none.')
param inputHubs string

@description('Comma-separated hubs that streams use only as sinks.')
param outputHubs string = ''

@description('Partitions per hub. Cannot be changed later.')
@minValue(1)
@maxValue(32)
param hubPartitions int

@description('Event retention in hours.')
@minValue(1)
@maxValue(168)
param hubRetentionHours int

@description('Initial throughput units of the Event Hubs namespace.')
@minValue(1)
@maxValue(40)
param hubThroughputUnits int

@description('Max throughput units for auto-inflate.')
@minValue(1)
@maxValue(40)
param hubMaximumThroughputUnits int

@description('Days for which deleted and overwritten data can be restored.')
@minValue(1)
@maxValue(365)
param dataRetentionDays int

@description('Give the data account a hierarchical namespace (Data Lake Storage) in place of blob versioning. Cannot be changed later.')
param hierarchicalNamespace bool

@description('Comma-separated object ids of the principals that may read the datasets directly from storage.')
param dataReaders string = ''

@description('Comma-separated object ids of the principals that may copy blobs to datasets and jobs, or none. Empty means the deployer.')
param dataWriters string = ''

@description('Comma-separated object ids of the principals that may send to the input hubs, or none. Empty means the deployer.')
param eventSenders string = ''

@description('Object id of the deployer, which azd provides.')
param deployerId string = ''

@description('Log retention in days.')
@minValue(30)
@maxValue(730)
param logRetentionDays int

@description('Email address for alerts. If empty, alerts appear only in the portal.')
param alertEmail string = ''

@description('Stream lag, in events, above which an alert fires after 15 minutes.')
@minValue(1)
param streamLagEvents int

@description('Role of unlisted function keys: reader, analyst, submitter, operator or none. Empty means operator.')
param defaultRole string = ''

@description('Comma-separated SHA-256 hashes of the operator keys.')
param operatorKeys string = ''

@description('Who authenticates callers: the app, so that users and accounts need no function key, or the Functions host with function keys.')
param signIn 'app' | 'host'

@description('Client id of the Microsoft Entra app registration. none disables App Service authentication; empty leaves it as it is.')
param entraClientId string = ''

@description('A pool of runners to start as a Container Apps job. Empty means none.')
param runnerPool string = ''

@description('The repository and tag of the runner image, such as runner:1. Empty leaves the job itself out.')
param runnerImage string = ''

@description('The machine of a runner: four cores, or a GPU.')
param runnerSize 'cpu' | 't4' | 'a100' = 'cpu'

@description('Max runners at a time.')
@minValue(1)
@maxValue(100)
param maximumRunners int = 4

var abbreviations = loadJsonContent('abbreviations.json')
var token = toLower(uniqueString(subscription().id, environmentName, location))
var tags = { 'azd-env-name': environmentName }
var publicNetworkAccess = vnetEnabled ? 'Disabled' : 'Enabled'

// Names are known before there is anything, so that a what-if can tell what a deployment would change.
var identityName = '${abbreviations.managedIdentityUserAssignedIdentities}pipeline-${token}'
var componentName = '${abbreviations.insightsComponents}${token}'
var hostStorageName = '${abbreviations.storageStorageAccounts}host${token}'
var dataStorageName = '${abbreviations.storageStorageAccounts}data${token}'
var undeliveredStorageName = '${abbreviations.storageStorageAccounts}dead${token}'
var workspaceName = '${abbreviations.operationalInsightsWorkspaces}${token}'
var eventHubsName = '${abbreviations.eventHubNamespaces}${token}'
var runnerRegistryName = '${abbreviations.containerRegistryRegistries}${token}'
var runnerVaultName = '${abbreviations.keyVaultVaults}${token}'
var redisName = '${abbreviations.cacheRedisEnterprise}${token}'
var redisAddress = '${redisName}.${location}.redis.azure.net:10000'
var undeliveredContainerName = 'undelivered-events'

var shuffleHub = 'pipeline-shuffle'
var uploadHub = 'pipeline-uploads'
var consumerGroup = 'pipeline'
var replayGroup = 'pipeline-replay'
var taskHubName = empty(taskHub) ? 'pipeline' : taskHub

// Environment variables hold texts, and no lists. To azd an empty one is not set, so no hubs have a word of their own.
var inputs = filter(map(split(inputHubs, ','), name => trim(name)), name => !empty(name) && toLower(name) != 'none')
var streamsEnabled = streams == 'auto' ? !empty(inputs) : streams == 'true'
// A private network gets its upload notifications through a hub. Deployments are incremental, so an existing namespace stays.
var hasEventHubs = streamsEnabled || vnetEnabled
var outputs = filter(map(split(outputHubs, ','), name => trim(name)), name => !empty(name))
var readers = filter(map(split(dataReaders, ','), id => toLower(trim(id))), id => !empty(id))
var writerList = empty(dataWriters) ? deployerId : dataWriters
var writers = filter(map(split(writerList, ','), id => toLower(trim(id))), id => !empty(id) && id != 'none')
var senderList = empty(eventSenders) ? deployerId : eventSenders
var senders = filter(map(split(senderList, ','), id => toLower(trim(id))), id => !empty(id) && id != 'none')
var warm = map(filter(split(alwaysReady, ','), entry => contains(entry, '=')), entry => {
  name: trim(split(entry, '=')[0])
  instanceCount: int(trim(split(entry, '=')[1]))
})

// What people bring and take, and what must outlive a mistake.
var dataContainers = ['access', 'audit', 'catalog', 'datasets', 'format', 'grid-secrets', 'jobs', 'models', 'quarantine', 'queries', 'releases', 'results', 'schedules', 'stream-alerts', 'streams', 'subject-secrets']

// What is rewritten many times a minute, and keys of which no earlier version may stay.
var workingContainers = [
  'grid'
  'monitoring'
  'pseudonym-keys'
  'runners'
  'shuffles'
  'slots'
  'stream-orders'
  'stream-posts'
  'stream-state'
  'subject-requests'
]

resource group 'Microsoft.Resources/resourceGroups@2025-04-01' = {
  name: '${abbreviations.resourcesResourceGroups}${environmentName}'
  location: location
  tags: tags
}

module identity 'modules/identity.bicep' = {
  scope: group
  name: 'identity'
  params: {
    name: identityName
    location: location
    tags: tags
  }
}

module monitoring 'modules/monitoring.bicep' = {
  scope: group
  name: 'monitoring'
  params: {
    workspaceName: workspaceName
    componentName: componentName
    location: location
    tags: tags
    principalId: identity.outputs.principalId
    identityName: identityName
    retentionInDays: logRetentionDays
    publicNetworkAccess: publicNetworkAccess
  }
}

module hostStorage 'modules/host-storage.bicep' = {
  scope: group
  name: 'host-storage'
  params: {
    name: hostStorageName
    location: location
    tags: tags
    principalId: identity.outputs.principalId
    identityName: identityName
    zoneRedundant: zoneRedundant
    publicNetworkAccess: publicNetworkAccess
    containerNames: workingContainers
    workspaceId: monitoring.outputs.workspaceId
  }
}

module dataStorage 'modules/data-storage.bicep' = {
  scope: group
  name: 'data-storage'
  params: {
    name: dataStorageName
    location: location
    tags: tags
    principalId: identity.outputs.principalId
    identityName: identityName
    zoneRedundant: zoneRedundant
    publicNetworkAccess: publicNetworkAccess
    containerNames: dataContainers
    retentionInDays: dataRetentionDays
    hierarchicalNamespace: hierarchicalNamespace
    readerIds: union(readers, [])
    writerIds: union(writers, [])
    workspaceId: monitoring.outputs.workspaceId
  }
}

module undeliveredStorage 'modules/undelivered-storage.bicep' = {
  scope: group
  name: 'undelivered-storage'
  params: {
    name: undeliveredStorageName
    location: location
    tags: tags
    zoneRedundant: zoneRedundant
    publicNetworkAccess: publicNetworkAccess
    containerName: undeliveredContainerName
    workspaceId: monitoring.outputs.workspaceId
  }
}

module eventHubs 'modules/event-hubs.bicep' = if (hasEventHubs) {
  scope: group
  name: 'event-hubs'
  params: {
    name: eventHubsName
    location: location
    tags: tags
    principalId: identity.outputs.principalId
    identityName: identityName
    hubNames: union(inputs, outputs, [shuffleHub], vnetEnabled ? [uploadHub] : [])
    inputHubNames: union(inputs, [])
    senderIds: union(senders, [])
    partitions: hubPartitions
    retentionInHours: hubRetentionHours
    throughputUnits: hubThroughputUnits
    maximumThroughputUnits: hubMaximumThroughputUnits
    consumerGroup: consumerGroup
    replayGroup: replayGroup
    publicNetworkAccess: publicNetworkAccess
    workspaceId: monitoring.outputs.workspaceId
  }
}

module durableTask 'modules/durable-task-scheduler.bicep' = if (durableBackend == 'durableTaskScheduler') {
  scope: group
  name: 'durable-task'
  params: {
    name: '${abbreviations.durableTaskSchedulers}${token}'
    location: location
    tags: tags
    principalId: identity.outputs.principalId
    identityName: identityName
    sku: durableTaskSku
    capacity: zoneRedundant ? 3 : 1
    taskHubName: taskHubName
    publicNetworkAccess: publicNetworkAccess
  }
}

module network 'modules/network.bicep' = if (vnetEnabled) {
  scope: group
  name: 'network'
  params: {
    networkName: '${abbreviations.networkVirtualNetworks}${token}'
    privateLinkScopeName: '${abbreviations.insightsPrivateLinkScopes}${token}'
    endpointPrefix: '${abbreviations.networkPrivateEndpoints}${token}-'
    location: location
    tags: tags
    addressPrefix: vnetAddressPrefix
    storageSuffix: storageSuffix
    workspaceId: monitoring.outputs.workspaceId
    componentId: monitoring.outputs.componentId
    services: concat(
      map(['blob', 'queue', 'table'], part => {
        name: 'host-${part}'
        serviceId: hostStorage.outputs.id
        groupId: part
        zones: ['privatelink.${part}.${storageSuffix}']
      }),
      map(concat(['blob', 'queue'], hierarchicalNamespace ? ['dfs'] : []), part => {
        name: 'data-${part}'
        serviceId: dataStorage.outputs.id
        groupId: part
        zones: ['privatelink.${part}.${storageSuffix}']
      }),
      [
        {
          name: 'undelivered-blob'
          serviceId: undeliveredStorage.outputs.id
          groupId: 'blob'
          zones: ['privatelink.blob.${storageSuffix}']
        }
        {
          name: 'hubs'
          serviceId: eventHubs!.outputs.id
          groupId: 'namespace'
          zones: ['privatelink.servicebus.windows.net']
        }
      ],
      durableBackend == 'durableTaskScheduler'
        ? [
            {
              name: 'durable-task'
              serviceId: durableTask!.outputs.id
              groupId: 'scheduler'
              // learn.microsoft.com/azure/durable-task/scheduler/durable-task-scheduler-private-endpoints
              zones: ['privatelink.durabletask.io']
            }
          ]
        : []
    )
  }
}

module app 'modules/function-app.bicep' = {
  scope: group
  name: 'function-app'
  params: {
    name: '${abbreviations.webSitesFunctions}pipeline-${token}'
    planName: '${abbreviations.webServerFarms}${token}'
    location: location
    tags: tags
    instanceMemoryMB: instanceMemoryMB
    maximumInstanceCount: maximumInstanceCount
    coreQuota: coreQuota
    alwaysReady: warm
    zoneRedundant: zoneRedundant
    identityId: identity.outputs.id
    identityClientId: identity.outputs.clientId
    packageContainerUrl: hostStorage.outputs.packageContainerUrl
    hostStorageName: hostStorage.outputs.name
    dataBlobEndpoint: dataStorage.outputs.blobEndpoint
    dataQueueEndpoint: dataStorage.outputs.queueEndpoint
    componentName: componentName
    // Disabled triggers need a connection too. Nobody can register this name.
    eventHubsHostName: hasEventHubs ? eventHubs!.outputs.hostName : 'none.invalid'
    inputHubs: streamsEnabled ? inputs : []
    streamsEnabled: streamsEnabled
    streamScaleOut: streamScaleOut == 'true'
    shuffleHub: shuffleHub
    uploadHub: uploadHub
    consumerGroup: consumerGroup
    replayGroup: replayGroup
    durableBackend: durableBackend
    taskHub: taskHub
    durableTaskEndpoint: durableTask.?outputs.endpoint
    hasRedis: redisSku != 'none'
    // The postprovision hook creates the cache, so that its failure cannot fail this deployment. Its address follows from its name.
    redisConnection: '${redisAddress},ssl=true,user=${identity.outputs.principalId}'
    vnetEnabled: vnetEnabled
    subnetId: network.?outputs.appSubnetId
    workspaceId: monitoring.outputs.workspaceId
    defaultRole: defaultRole
    operatorKeys: operatorKeys
    signIn: signIn
    entraClientId: entraClientId
    dataRetentionDays: dataRetentionDays
  }
}

// Who calls the app comes through an endpoint too. It is made last: the app needs the network's subnet.
module appEndpoint 'modules/added-endpoint.bicep' = if (vnetEnabled) {
  scope: group
  name: 'app-endpoint'
  params: {
    name: '${abbreviations.networkPrivateEndpoints}${token}-app'
    networkName: '${abbreviations.networkVirtualNetworks}${token}'
    location: location
    tags: tags
    serviceName: 'app'
    serviceId: app.outputs.id
    groupId: 'sites'
    zoneName: 'privatelink.azurewebsites.net'
  }
}

module eventGrid 'modules/event-grid.bicep' = {
  scope: group
  name: 'event-grid'
  params: {
    name: '${abbreviations.eventGridSystemTopics}${token}'
    location: location
    tags: tags
    dataStorageName: dataStorageName
    undeliveredStorageName: undeliveredStorageName
    eventHubNamespaceName: vnetEnabled ? eventHubsName : null
    uploadHubName: uploadHub
    workspaceId: monitoring.outputs.workspaceId
  }
  dependsOn: [
    dataStorage
    undeliveredStorage
    eventHubs
  ]
}

module runners 'modules/runners.bicep' = if (!empty(runnerPool)) {
  scope: group
  name: 'runners'
  params: {
    jobName: '${abbreviations.appJobs}runners-${token}'
    environmentName: '${abbreviations.appManagedEnvironments}${token}'
    registryName: vnetEnabled
      ? fail('These runners cannot reach an app in a virtual network. Unset PIPELINE_RUNNER_POOL, and start runners in that network.')
      : runnerRegistryName
    identityName: '${abbreviations.managedIdentityUserAssignedIdentities}runners-${token}'
    location: location
    tags: tags
    pool: runnerPool
    vaultName: runnerVaultName
    deployerId: deployerId
    image: runnerImage
    size: runnerSize
    maximumRunners: maximumRunners
    appUrl: app.outputs.url
    hostStorageName: hostStorageName
    workspaceId: monitoring.outputs.workspaceId
  }
}

output AZURE_LOCATION string = location
output AZURE_RESOURCE_GROUP string = group.name
output AZURE_FUNCTION_APP_NAME string = app.outputs.name
output AZURE_HOST_STORAGE_ACCOUNT string = hostStorage.outputs.name
output AZURE_DATA_STORAGE_ACCOUNT string = dataStorage.outputs.name
output AZURE_EVENT_GRID_TOPIC string = eventGrid.outputs.name
output AZURE_EVENT_HUBS_NAMESPACE string = hasEventHubs ? eventHubs!.outputs.hostName : ''
output AZURE_UNDELIVERED_ACCOUNT string = undeliveredStorageName
output AZURE_UNDELIVERED_CONTAINER string = undeliveredContainerName
output AZURE_UPLOAD_HUB_ID string = eventGrid.outputs.uploadHubId
output AZURE_RUNNER_REGISTRY string = empty(runnerPool) ? '' : runnerRegistryName
output AZURE_RUNNER_VAULT string = empty(runnerPool) ? '' : runnerVaultName
output PIPELINE_URL string = app.outputs.url
output PIPELINE_UPLOADS_BY string = vnetEnabled ? 'hub' : 'webhook'

// For the postprovision hook, which deploys modules/alerts.bicep.
output AZURE_LOG_WORKSPACE string = workspaceName
output AZURE_ALERT_GROUP string = '${abbreviations.insightsActionGroups}${token}'
output AZURE_ALERT_EMAIL string = alertEmail
output AZURE_ALERT_LAG_EVENTS string = string(streamsEnabled ? streamLagEvents : 0)

// For the postprovision hook, which deploys modules/redis.bicep if the cache has a name.
output AZURE_REDIS_NAME string = redisSku != 'none' ? redisName : ''
output AZURE_REDIS_SKU string = redisSku
output AZURE_REDIS_ENDPOINT_NAME string = '${abbreviations.networkPrivateEndpoints}${token}-redis'
output AZURE_IDENTITY_NAME string = identityName
output AZURE_VIRTUAL_NETWORK string = vnetEnabled ? '${abbreviations.networkVirtualNetworks}${token}' : ''
