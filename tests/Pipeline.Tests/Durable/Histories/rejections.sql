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
INSERT INTO instances VALUES(68719476749,'rejected-20261230T1001Z','RejectedJob','1.3',3,639342216603002559,639342216603277338,NULL,68719476750,'{"Progress":{"Stage":"admission","StageNumber":0,"Stages":0,"TasksDone":0,"TasksTotal":0,"RowsRead":0,"BytesRead":0,"Note":null},"Error":{"Message":"/tables/gone: There is no dataset \u0027gone\u0027. There are no datasets yet: upload one.","Task":"admission","Blob":null,"Advice":"Fix the cause and restart this job, or submit a corrected schedule.","Code":"unknown-table"},"Tasks":null}','{"ErrorType":"Pipeline.Jobs.JobFailedException","ErrorMessage":"Task admission failed: /tables/gone: There is no dataset \u0027gone\u0027. There are no datasets yet: upload one.","StackTrace":"   at Pipeline.Embedded.Hosting.FunctionMethod.OfTask[T](Object result) in functions/Pipeline.Embedded.Host/Hosting/FunctionMethod.cs:line 65\n   at Pipeline.Embedded.Hosting.HostedFunction.RunAsync(EmbeddedFunctionContext context) in functions/Pipeline.Embedded.Host/Hosting/HostedFunction.cs:line 39\n   at Pipeline.Embedded.Hosting.EmbeddedFunctionContext.RunAsync() in functions/Pipeline.Embedded.Host/Hosting/EmbeddedFunctionContext.cs:line 77\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 51\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 53\n   at Pipeline.Embedded.Hosting.DurableFunctions.RunOrchestratorAsync(String name, TaskOrchestrationContext context) in functions/Pipeline.Embedded.Host/Hosting/DurableFunctions.cs:line 20\n   at Pipeline.Embedded.Durable.OrchestrationExecution.RunFunctionAsync() in functions/Pipeline.Embedded.TaskHub/Orchestrations/OrchestrationExecution.cs:line 285","InnerFailure":{"ErrorType":"Pipeline.Jobs.JobFailedException\u002BErrorCodeException","ErrorMessage":"unknown-table","StackTrace":null,"InnerFailure":null,"Properties":null},"Properties":null}',NULL,NULL,NULL,NULL,NULL);
CREATE TABLE payloads (key INTEGER PRIMARY KEY, input TEXT, output TEXT);
INSERT INTO payloads VALUES(68719476749,'{"Id":"rejected-20261230T1001Z","Name":"rejected","SubmittedAt":"2026-12-30T10:01:00.2751654+00:00","Kind":"batch","Owner":{"Name":"key:ca2b004b","Role":3,"UserCreatedAt":null,"EntraGroups":null},"Rejection":{"Message":"/tables/gone: There is no dataset \u0027gone\u0027. There are no datasets yet: upload one.","Task":"admission","Blob":null,"Advice":"Fix the cause and restart this job, or submit a corrected schedule.","Code":"unknown-table"}}','Pipeline.Jobs.JobFailedException: Task admission failed: /tables/gone: There is no dataset ''gone''. There are no datasets yet: upload one.');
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
INSERT INTO history VALUES(68719476749,68719476750,1,639342216603067879,NULL,NULL,NULL,NULL);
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
