PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE hub (epoch INTEGER NOT NULL);
INSERT INTO hub VALUES(1);
CREATE TABLE instances (
    key INTEGER PRIMARY KEY,
    id TEXT NOT NULL UNIQUE,
    name TEXT NOT NULL,
    version TEXT NOT NULL,
    status INTEGER NOT NULL,
    created INTEGER NOT NULL,
    updated INTEGER NOT NULL,
    start_at INTEGER,
    processed INTEGER NOT NULL,
    custom_status TEXT,
    failure TEXT,
    tags TEXT,
    parent_key INTEGER,
    parent_id TEXT,
    parent_task INTEGER,
    parent_name TEXT);
INSERT INTO instances VALUES(68719476737,'workflow-failed','WorkflowJob','1.1',3,639338949102812260,639338949147065326,NULL,68719476778,'{"Progress":{"Stage":"stopped","StageNumber":0,"Stages":0,"TasksDone":1,"TasksTotal":3,"RowsRead":0,"BytesRead":0,"Note":"1 of 3 steps completed"},"Error":{"Message":"Step \u0027fail\u0027 failed: Task final failed: Could not convert string \u00271x\u0027 to INT32","Task":"fail","Blob":null,"Advice":"See job workflow-failed--fail--retry1. Restart job workflow-failed to continue at this step."},"Tasks":null,"Steps":"DbFcHa"}','{"ErrorType":"Pipeline.Jobs.JobFailedException","ErrorMessage":"Step \u0027fail\u0027 failed: Task final failed: Could not convert string \u00271x\u0027 to INT32","StackTrace":"   at Pipeline.Jobs.WorkflowOrchestrator.FinishAsync() in functions/Pipeline.Jobs/Workflows/WorkflowOrchestrator.cs:line 190\n   at Pipeline.Jobs.WorkflowOrchestrator.RunAsync(TaskOrchestrationContext context, JobInput job) in functions/Pipeline.Jobs/Workflows/WorkflowOrchestrator.cs:line 41\n   at Pipeline.Embedded.Hosting.FunctionMethod.OfTask[T](Object result) in functions/Pipeline.Embedded.Host/Hosting/FunctionMethod.cs:line 65\n   at Pipeline.Embedded.Hosting.HostedFunction.RunAsync(EmbeddedFunctionContext context) in functions/Pipeline.Embedded.Host/Hosting/HostedFunction.cs:line 39\n   at Pipeline.Embedded.Hosting.EmbeddedFunctionContext.RunAsync() in functions/Pipeline.Embedded.Host/Hosting/EmbeddedFunctionContext.cs:line 70\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 51\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 53\n   at Pipeline.Embedded.Hosting.DurableFunctions.RunOrchestratorAsync(String name, TaskOrchestrationContext context) in functions/Pipeline.Embedded.Host/Hosting/DurableFunctions.cs:line 20\n   at Pipeline.Embedded.Durable.OrchestrationExecution.RunFunctionAsync() in functions/Pipeline.Embedded.TaskHub/Orchestrations/OrchestrationExecution.cs:line 285","InnerFailure":null,"Properties":null}',NULL,NULL,NULL,NULL,NULL);
INSERT INTO instances VALUES(68719476779,'workflow','WorkflowJob','1.1',1,639338949198221722,639338949208241980,NULL,68719476814,'{"Progress":{"Stage":"done","StageNumber":0,"Stages":0,"TasksDone":3,"TasksTotal":3,"RowsRead":0,"BytesRead":0,"Note":"3 of 3 steps completed"},"Error":null,"Tasks":null,"Steps":"DbDbDb"}',NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE payloads (key INTEGER PRIMARY KEY, input TEXT, output TEXT);
INSERT INTO payloads VALUES(68719476737,'{"Id":"workflow-failed","Name":"failed","SubmittedAt":"2026-12-26T15:15:10.2307143+00:00","Kind":"workflow"}','Pipeline.Jobs.JobFailedException: Step ''fail'' failed: Task final failed: Could not convert string ''1x'' to INT32');
INSERT INTO payloads VALUES(68719476779,'{"Id":"workflow","Name":"completed","SubmittedAt":"2026-12-26T15:15:19.8220176+00:00","Kind":"workflow"}','{"Columns":[{"Name":"step","Type":"VARCHAR"},{"Name":"kind","Type":"VARCHAR"},{"Name":"status","Type":"VARCHAR"},{"Name":"rows","Type":"BIGINT"},{"Name":"seconds","Type":"DOUBLE"},{"Name":"job","Type":"VARCHAR"}],"Container":"results","Files":["workflow/a03cb3176905/part-00000.parquet"],"FileCount":1,"Rows":3,"Bytes":994,"Statistics":{"steps":3},"Artifacts":null}');
CREATE TABLE history (
    key INTEGER NOT NULL,
    seq INTEGER NOT NULL,
    kind INTEGER NOT NULL,
    at INTEGER NOT NULL,
    task INTEGER,
    name TEXT,
    data TEXT,
    extra TEXT,
    PRIMARY KEY (key, seq)) WITHOUT ROWID;
INSERT INTO history VALUES(68719476737,68719476738,1,639338949103052218,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719476737,68719476739,20,639338949103052218,0,'PlanWorkflow','{"JobId":"workflow-failed","Run":"e79d89df85e7","StartedAt":"2026-12-26T15:15:10.3052218Z"}',NULL);
INSERT INTO history VALUES(68719476737,68719476740,2,639338949109839157,0,NULL,'{"Steps":[{"Name":"copy","Kind":"batch","DependsOn":[],"Retries":1,"RetryDelay":"00:00:01","ReusedJob":null},{"Name":"fail","Kind":"batch","DependsOn":[0],"Retries":1,"RetryDelay":"00:00:01","ReusedJob":null},{"Name":"last","Kind":"batch","DependsOn":[1],"Retries":1,"RetryDelay":"00:00:01","ReusedJob":null}],"Total":3,"ParallelSteps":8,"Error":null}',NULL);
INSERT INTO history VALUES(68719476737,68719476741,20,639338949109839157,1,'AdmitStep','{"Run":{"JobId":"workflow-failed","Run":"e79d89df85e7","StartedAt":null},"Step":0,"Attempt":1}',NULL);
INSERT INTO history VALUES(68719476737,68719476742,2,639338949113145213,1,NULL,'{"Orchestrator":"BatchJob","Kind":"batch","Name":"copy","Error":null}',NULL);
INSERT INTO history VALUES(68719476737,68719476743,21,639338949113145213,2,'BatchJob','{"Id":"workflow-failed--copy","Name":"copy","SubmittedAt":"2026-12-26T15:15:11.3145213+00:00","Kind":"batch"}','workflow-failed--copy');
INSERT INTO history VALUES(68719476737,68719476750,2,639338949128085088,2,NULL,'{"Columns":[{"Name":"n","Type":"INTEGER"}],"Container":"results","Files":["workflow-failed--copy/d2ec157539f3/part-00000.parquet"],"FileCount":1,"Rows":1,"Bytes":199,"Statistics":{"tasks":1,"rowsRead":0,"bytesRead":0,"planMs":182,"fetchMs":1,"queryMs":87,"writeMs":77,"finalMs":165},"Artifacts":null}',NULL);
INSERT INTO history VALUES(68719476737,68719476751,20,639338949128085088,3,'AdmitStep','{"Run":{"JobId":"workflow-failed","Run":"e79d89df85e7","StartedAt":null},"Step":1,"Attempt":1}',NULL);
INSERT INTO history VALUES(68719476737,68719476757,2,639338949131753063,3,NULL,'{"Orchestrator":"BatchJob","Kind":"batch","Name":"fail","Error":null}',NULL);
INSERT INTO history VALUES(68719476737,68719476758,21,639338949131753063,4,'BatchJob','{"Id":"workflow-failed--fail","Name":"fail","SubmittedAt":"2026-12-26T15:15:13.1753063+00:00","Kind":"batch"}','workflow-failed--fail');
INSERT INTO history VALUES(68719476737,68719476766,3,639338949135408067,4,NULL,'{"ErrorType":"Pipeline.Jobs.JobFailedException","ErrorMessage":"Task final failed: Could not convert string \u00271x\u0027 to INT32","StackTrace":"   at Pipeline.Batch.BatchProgress.Output(BatchOutcome final, Int64 planMs) in functions/Pipeline.Batch/BatchProgress.cs:line 72\n   at Pipeline.Batch.BatchOrchestrator.RunFinalAsync(TaskOrchestrationContext context, JobRun run, BatchShape shape, BatchProgress progress) in functions/Pipeline.Batch/BatchOrchestrator.cs:line 72\n   at Pipeline.Batch.BatchOrchestrator.RunAsync(TaskOrchestrationContext context, JobInput job) in functions/Pipeline.Batch/BatchOrchestrator.cs:line 48\n   at Pipeline.Embedded.Hosting.FunctionMethod.OfTask[T](Object result) in functions/Pipeline.Embedded.Host/Hosting/FunctionMethod.cs:line 65\n   at Pipeline.Embedded.Hosting.HostedFunction.RunAsync(EmbeddedFunctionContext context) in functions/Pipeline.Embedded.Host/Hosting/HostedFunction.cs:line 39\n   at Pipeline.Embedded.Hosting.EmbeddedFunctionContext.RunAsync() in functions/Pipeline.Embedded.Host/Hosting/EmbeddedFunctionContext.cs:line 70\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 51\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 53\n   at Pipeline.Embedded.Hosting.DurableFunctions.RunOrchestratorAsync(String name, TaskOrchestrationContext context) in functions/Pipeline.Embedded.Host/Hosting/DurableFunctions.cs:line 20\n   at Pipeline.Embedded.Durable.OrchestrationExecution.RunFunctionAsync() in functions/Pipeline.Embedded.TaskHub/Orchestrations/OrchestrationExecution.cs:line 285","InnerFailure":null,"Properties":null}',NULL);
INSERT INTO history VALUES(68719476737,68719476767,22,639338949135408067,5,NULL,'639338949145408067',NULL);
INSERT INTO history VALUES(68719476737,68719476768,4,639338949145448519,5,NULL,NULL,NULL);
INSERT INTO history VALUES(68719476737,68719476769,20,639338949145448519,6,'AdmitStep','{"Run":{"JobId":"workflow-failed","Run":"e79d89df85e7","StartedAt":null},"Step":1,"Attempt":2}',NULL);
INSERT INTO history VALUES(68719476737,68719476770,2,639338949145968372,6,NULL,'{"Orchestrator":"BatchJob","Kind":"batch","Name":"fail","Error":null}',NULL);
INSERT INTO history VALUES(68719476737,68719476771,21,639338949145968372,7,'BatchJob','{"Id":"workflow-failed--fail--retry1","Name":"fail","SubmittedAt":"2026-12-26T15:15:14.5968372+00:00","Kind":"batch"}','workflow-failed--fail--retry1');
INSERT INTO history VALUES(68719476737,68719476778,3,639338949146738163,7,NULL,'{"ErrorType":"Pipeline.Jobs.JobFailedException","ErrorMessage":"Task final failed: Could not convert string \u00271x\u0027 to INT32","StackTrace":"   at Pipeline.Batch.BatchProgress.Output(BatchOutcome final, Int64 planMs) in functions/Pipeline.Batch/BatchProgress.cs:line 72\n   at Pipeline.Batch.BatchOrchestrator.RunFinalAsync(TaskOrchestrationContext context, JobRun run, BatchShape shape, BatchProgress progress) in functions/Pipeline.Batch/BatchOrchestrator.cs:line 72\n   at Pipeline.Batch.BatchOrchestrator.RunAsync(TaskOrchestrationContext context, JobInput job) in functions/Pipeline.Batch/BatchOrchestrator.cs:line 48\n   at Pipeline.Embedded.Hosting.FunctionMethod.OfTask[T](Object result) in functions/Pipeline.Embedded.Host/Hosting/FunctionMethod.cs:line 65\n   at Pipeline.Embedded.Hosting.HostedFunction.RunAsync(EmbeddedFunctionContext context) in functions/Pipeline.Embedded.Host/Hosting/HostedFunction.cs:line 39\n   at Pipeline.Embedded.Hosting.EmbeddedFunctionContext.RunAsync() in functions/Pipeline.Embedded.Host/Hosting/EmbeddedFunctionContext.cs:line 70\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 51\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 53\n   at Pipeline.Embedded.Hosting.DurableFunctions.RunOrchestratorAsync(String name, TaskOrchestrationContext context) in functions/Pipeline.Embedded.Host/Hosting/DurableFunctions.cs:line 20\n   at Pipeline.Embedded.Durable.OrchestrationExecution.RunFunctionAsync() in functions/Pipeline.Embedded.TaskHub/Orchestrations/OrchestrationExecution.cs:line 285","InnerFailure":null,"Properties":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476780,1,639338949198223573,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719476779,68719476781,20,639338949198223573,0,'PlanWorkflow','{"JobId":"workflow","Run":"a03cb3176905","StartedAt":"2026-12-26T15:15:19.8223573Z"}',NULL);
INSERT INTO history VALUES(68719476779,68719476782,2,639338949198684440,0,NULL,'{"Steps":[{"Name":"each[1]","Kind":"batch","DependsOn":[],"Retries":0,"RetryDelay":"00:00:30","ReusedJob":null},{"Name":"each[2]","Kind":"batch","DependsOn":[],"Retries":0,"RetryDelay":"00:00:30","ReusedJob":null},{"Name":"check","Kind":"check","DependsOn":[0,1],"Retries":0,"RetryDelay":"00:00:30","ReusedJob":null}],"Total":3,"ParallelSteps":8,"Error":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476783,20,639338949198684440,1,'AdmitStep','{"Run":{"JobId":"workflow","Run":"a03cb3176905","StartedAt":null},"Step":0,"Attempt":1}',NULL);
INSERT INTO history VALUES(68719476779,68719476784,20,639338949198684440,2,'AdmitStep','{"Run":{"JobId":"workflow","Run":"a03cb3176905","StartedAt":null},"Step":1,"Attempt":1}',NULL);
INSERT INTO history VALUES(68719476779,68719476785,2,639338949199305484,1,NULL,'{"Orchestrator":"BatchJob","Kind":"batch","Name":"each-1","Error":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476786,21,639338949199305484,3,'BatchJob','{"Id":"workflow--each--1","Name":"each-1","SubmittedAt":"2026-12-26T15:15:19.9305484+00:00","Kind":"batch"}','workflow--each--1');
INSERT INTO history VALUES(68719476779,68719476789,2,639338949200051586,2,NULL,'{"Orchestrator":"BatchJob","Kind":"batch","Name":"each-2","Error":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476792,21,639338949200051586,4,'BatchJob','{"Id":"workflow--each--2","Name":"each-2","SubmittedAt":"2026-12-26T15:15:20.0051586+00:00","Kind":"batch"}','workflow--each--2');
INSERT INTO history VALUES(68719476779,68719476800,2,639338949201304787,3,NULL,'{"Columns":[{"Name":"n","Type":"INTEGER"}],"Container":"results","Files":["workflow--each--1/99691302c576/part-00000.parquet"],"FileCount":1,"Rows":1,"Bytes":199,"Statistics":{"tasks":1,"rowsRead":0,"bytesRead":0,"planMs":3,"fetchMs":0,"queryMs":38,"writeMs":35,"finalMs":73},"Artifacts":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476802,2,639338949201770284,4,NULL,'{"Columns":[{"Name":"n","Type":"INTEGER"}],"Container":"results","Files":["workflow--each--2/8b9ca0c76911/part-00000.parquet"],"FileCount":1,"Rows":1,"Bytes":199,"Statistics":{"tasks":1,"rowsRead":0,"bytesRead":0,"planMs":46,"fetchMs":0,"queryMs":22,"writeMs":33,"finalMs":55},"Artifacts":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476803,20,639338949201770284,5,'AdmitStep','{"Run":{"JobId":"workflow","Run":"a03cb3176905","StartedAt":null},"Step":2,"Attempt":1}',NULL);
INSERT INTO history VALUES(68719476779,68719476804,2,639338949204453084,5,NULL,'{"Orchestrator":"BatchJob","Kind":"batch","Name":"check","Error":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476805,21,639338949204453084,6,'BatchJob','{"Id":"workflow--check","Name":"check","SubmittedAt":"2026-12-26T15:15:20.4453084+00:00","Kind":"batch"}','workflow--check');
INSERT INTO history VALUES(68719476779,68719476812,2,639338949205444473,6,NULL,'{"Columns":[{"Name":"n","Type":"INTEGER"}],"Container":"results","Files":["workflow--check/9acf1d909ba7/part-00000.parquet"],"FileCount":1,"Rows":0,"Bytes":98,"Statistics":{"tasks":1,"rowsRead":0,"bytesRead":0,"planMs":25,"fetchMs":0,"queryMs":1,"writeMs":10,"finalMs":11},"Artifacts":null}',NULL);
INSERT INTO history VALUES(68719476779,68719476813,20,639338949205444473,7,'WriteWorkflowResult','{"Run":{"JobId":"workflow","Run":"a03cb3176905","StartedAt":null},"Attempts":[1,1,1],"Rows":[1,1,0],"Milliseconds":[199,171,99]}',NULL);
INSERT INTO history VALUES(68719476779,68719476814,2,639338949207786592,7,NULL,'{"Output":{"Columns":[{"Name":"step","Type":"VARCHAR"},{"Name":"kind","Type":"VARCHAR"},{"Name":"status","Type":"VARCHAR"},{"Name":"rows","Type":"BIGINT"},{"Name":"seconds","Type":"DOUBLE"},{"Name":"job","Type":"VARCHAR"}],"Container":"results","Files":["workflow/a03cb3176905/part-00000.parquet"],"FileCount":1,"Rows":3,"Bytes":994,"Statistics":{"steps":3},"Artifacts":null},"Error":null}',NULL);
CREATE TABLE orphans (
    key INTEGER NOT NULL,
    task INTEGER NOT NULL,
    id TEXT NOT NULL,
    at INTEGER NOT NULL,
    name TEXT NOT NULL,
    data TEXT,
    PRIMARY KEY (key, task)) WITHOUT ROWID;
CREATE TABLE entities (
    id TEXT PRIMARY KEY,
    state TEXT,
    modified INTEGER NOT NULL,
    lock_key INTEGER,
    lock_id TEXT) WITHOUT ROWID;
CREATE TABLE entity_messages (
    seq INTEGER PRIMARY KEY,
    entity TEXT NOT NULL,
    kind INTEGER NOT NULL,
    due INTEGER,
    sender_key INTEGER,
    sender_id TEXT,
    sender_task INTEGER,
    name TEXT,
    data TEXT);
CREATE INDEX instances_live ON instances (key) WHERE status IN (0, 6, 7);
CREATE INDEX instances_parent ON instances (parent_key) WHERE parent_key IS NOT NULL;
COMMIT;
PRAGMA user_version = 1;
