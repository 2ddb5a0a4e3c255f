metadata description = 'Event Grid subscriptions that notify the app of uploads. Deploy after the app: Event Grid validates the webhook, whose key exists only after the first start.'

import { ownFileFilters } from 'upload-filters.bicep'

@description('Name of the function app.')
param functionAppName string

@description('Name of the system topic of the data storage account.')
param systemTopicName string

@description('Name of the data storage account.')
param dataStorageName string

@description('Dead-letter container for undelivered Event Grid events.')
param undeliveredContainerName string

var triggers = loadJsonContent('../blob-triggers.json')

resource app 'Microsoft.Web/sites@2025-03-01' existing = {
  name: functionAppName
}

resource account 'Microsoft.Storage/storageAccounts@2025-01-01' existing = {
  name: dataStorageName
}

resource topic 'Microsoft.EventGrid/systemTopics@2025-02-15' existing = {
  name: systemTopicName
}

resource subscriptions 'Microsoft.EventGrid/systemTopics/eventSubscriptions@2025-02-15' = [
  for trigger in triggers: {
    parent: topic
    name: toLower(trigger.function)
    properties: {
      destination: {
        endpointType: 'WebHook'
        properties: {
          // The key goes from the app to Event Grid and passes by nobody else.
          endpointUrl: 'https://${app.properties.defaultHostName}/runtime/webhooks/blobs?functionName=Host.Functions.${trigger.function}&code=${listKeys('${app.id}/host/default', app.apiVersion).systemKeys.blobs_extension}'
          maxEventsPerBatch: 1
          preferredBatchSizeInKilobytes: 64
        }
      }
      deadLetterWithResourceIdentity: {
        identity: {
          type: 'SystemAssigned'
        }
        deadLetterDestination: {
          endpointType: 'StorageBlob'
          properties: {
            resourceId: account.id
            blobContainerName: undeliveredContainerName
          }
        }
      }
      eventDeliverySchema: 'EventGridSchema'
      filter: {
        includedEventTypes: ['Microsoft.Storage.BlobCreated']
        subjectBeginsWith: '/blobServices/default/containers/${trigger.container}/blobs/${trigger.prefix}'
        isSubjectCaseSensitive: true
        advancedFilters: trigger.container == 'datasets' ? ownFileFilters : []
      }
      retryPolicy: {
        maxDeliveryAttempts: 30
        eventTimeToLiveInMinutes: 1440
      }
    }
  }
]
