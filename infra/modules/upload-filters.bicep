metadata description = 'Event Grid filters that drop the notifications for unfinished files and for the files that the app writes.'

// Parts of the paths of: a table's log, the window lists and data files of streams, compacted and erased files, parts of large uploads,
// receipts, files that wait for a commit, transactions, identity counters, claims of names and deferred copies. The output files of jobs
// have no fixed part in their names, so the app ignores those itself.
var ownFiles = [
  '/_delta_log/'
  '/_windows/'
  '.stream~'
  '/compacted~'
  '/erased~'
  '/_parts/'
  '/_imports/'
  '.staged~'
  '.upload~'
  '.rewrite~'
  '.import~'
  '/_staged/'
  '/_identity/'
  '/.transaction-'
  '/.claim-'
  '/_pins/'
  '/.copy-'
]

@export()
@description('An event must pass all of these filters.')
var ownFileFilters = map(ownFiles, part => {
  operatorType: 'StringNotContains'
  key: 'subject'
  values: [part]
})

@export()
@description('Data Lake and SFTP clients first create an empty file. A second event follows when they close it.')
var completeFileFilter = {
  operatorType: 'StringNotIn'
  key: 'data.api'
  values: ['CreateFile', 'SftpCreate']
}
