PRAGMA foreign_keys=OFF;
BEGIN TRANSACTION;
CREATE TABLE hub (epoch INTEGER NOT NULL);
INSERT INTO hub VALUES(2);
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
INSERT INTO instances VALUES(68719477582,'command','CommandJob','1.1',1,639340302057825091,639340302062919740,NULL,68719477605,'{"Progress":{"Stage":"run","StageNumber":1,"Stages":1,"TasksDone":40,"TasksTotal":40,"RowsRead":0,"BytesRead":0,"Note":null},"Error":null,"Tasks":null}',NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO instances VALUES(68719477606,'command-failed','CommandJob','1.1',3,639340302072029586,639340302072868667,NULL,68719477615,'{"Progress":{"Stage":"run","StageNumber":1,"Stages":1,"TasksDone":2,"TasksTotal":3,"RowsRead":0,"BytesRead":0,"Note":"2 failed"},"Error":{"Message":"2 of 3 tasks failed, and 0 completed. The program exited with code 1.","Task":"task 0","Blob":null,"Advice":"See: pipeline logs command-failed. To run the tasks that have not completed: pipeline restart command-failed"},"Tasks":null}','{"ErrorType":"Pipeline.Jobs.JobFailedException","ErrorMessage":"Task task 0 failed: 2 of 3 tasks failed, and 0 completed. The program exited with code 1.","StackTrace":"   at Pipeline.Commands.CommandOrchestrator.RunAsync(TaskOrchestrationContext context, CommandInput job) in functions/Pipeline.Commands/CommandOrchestrator.cs:line 38\n   at Pipeline.Embedded.Hosting.FunctionMethod.OfTask[T](Object result)\n   at Pipeline.Embedded.Hosting.HostedFunction.RunAsync(EmbeddedFunctionContext context) in functions/Pipeline.Embedded.Host/Hosting/HostedFunction.cs:line 39\n   at Pipeline.Embedded.Hosting.EmbeddedFunctionContext.RunAsync() in functions/Pipeline.Embedded.Host/Hosting/EmbeddedFunctionContext.cs:line 70\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 51\n   at Pipeline.Embedded.Hosting.FunctionInvoker.InvokeAsync(HostedFunction function, Object triggerData, CancellationToken cancellationToken, IServiceProvider services, Action\u00601 prepare) in functions/Pipeline.Embedded.Host/Hosting/FunctionInvoker.cs:line 53\n   at Pipeline.Embedded.Hosting.DurableFunctions.RunOrchestratorAsync(String name, TaskOrchestrationContext context) in functions/Pipeline.Embedded.Host/Hosting/DurableFunctions.cs:line 20\n   at Pipeline.Embedded.Durable.OrchestrationExecution.RunFunctionAsync() in functions/Pipeline.Embedded.TaskHub/Orchestrations/OrchestrationExecution.cs:line 285","InnerFailure":null,"Properties":null}',NULL,NULL,NULL,NULL,NULL);
INSERT INTO instances VALUES(68719477616,'command-gang','CommandJob','1.1',1,639340302085596264,639340302095632898,NULL,68719477629,'{"Progress":{"Stage":"run","StageNumber":1,"Stages":1,"TasksDone":1,"TasksTotal":1,"RowsRead":0,"BytesRead":0,"Note":"1 failed"},"Error":null,"Tasks":null}',NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE payloads (key INTEGER PRIMARY KEY, input TEXT, output TEXT);
INSERT INTO payloads VALUES(68719477582,'{"Id":"command","Name":"array","SubmittedAt":"2026-12-28T04:50:05.7824575+00:00","Kind":"command"}','{"Columns":[{"Name":"task","Type":"INTEGER"},{"Name":"input","Type":"VARCHAR"},{"Name":"status","Type":"VARCHAR"},{"Name":"exit_code","Type":"INTEGER"},{"Name":"attempts","Type":"INTEGER"},{"Name":"seconds","Type":"DOUBLE"},{"Name":"files","Type":"INTEGER"},{"Name":"error","Type":"VARCHAR"},{"Name":"archive","Type":"VARCHAR"}],"Container":"results","Files":["command/fd55dd2733e9/part-00000.parquet"],"FileCount":1,"Rows":40,"Bytes":1642,"Statistics":{"tasks":40,"failed":0,"reused":0,"files":0},"Artifacts":null}');
INSERT INTO payloads VALUES(68719477606,'{"Id":"command-failed","Name":"failed","SubmittedAt":"2026-12-28T04:50:07.2028889+00:00","Kind":"command"}','Pipeline.Jobs.JobFailedException: Task task 0 failed: 2 of 3 tasks failed, and 0 completed. The program exited with code 1.');
INSERT INTO payloads VALUES(68719477616,'{"Id":"command-gang","Name":"gang","SubmittedAt":"2026-12-28T04:50:08.5595817+00:00","Kind":"command"}','{"Columns":[{"Name":"task","Type":"INTEGER"},{"Name":"input","Type":"VARCHAR"},{"Name":"status","Type":"VARCHAR"},{"Name":"exit_code","Type":"INTEGER"},{"Name":"attempts","Type":"INTEGER"},{"Name":"seconds","Type":"DOUBLE"},{"Name":"files","Type":"INTEGER"},{"Name":"error","Type":"VARCHAR"},{"Name":"archive","Type":"VARCHAR"}],"Container":"results","Files":["command-gang/fafaff0fba70/part-00000.parquet"],"FileCount":1,"Rows":1,"Bytes":1274,"Statistics":{"tasks":1,"failed":0,"reused":0,"files":0},"Artifacts":null}');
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
INSERT INTO history VALUES(68719477582,68719477583,1,639340302057832878,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719477582,68719477584,20,639340302057832878,0,'PlanCommand','{"JobId":"command","Run":"fd55dd2733e9","StartedAt":"2026-12-28T04:50:05.7832878Z"}',NULL);
INSERT INTO history VALUES(68719477582,68719477585,2,639340302058433656,0,NULL,'{"Tasks":40,"Pending":40,"MaxFailures":0,"Parallel":2,"RangeSeconds":1,"Requires":[],"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477586,20,639340302058433656,1,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":0,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477587,20,639340302058433656,2,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":1,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477588,2,639340302059904966,1,NULL,'{"First":0,"Done":1,"Failures":0,"Seconds":0.0589262,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477589,2,639340302059905629,2,NULL,'{"First":1,"Done":1,"Failures":0,"Seconds":0.0590403,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477590,20,639340302059904966,3,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":2,"Count":16,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477591,20,639340302059905629,4,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":18,"Count":11,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477592,2,639340302061019022,4,NULL,'{"First":18,"Done":11,"Failures":0,"Seconds":0.0845588,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477593,20,639340302061019022,5,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":29,"Count":5,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477594,2,639340302061353610,3,NULL,'{"First":2,"Done":16,"Failures":0,"Seconds":0.11785119999999999,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477595,20,639340302061353610,6,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":34,"Count":3,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477596,2,639340302061653595,5,NULL,'{"First":29,"Done":5,"Failures":0,"Seconds":0.0361588,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477597,20,639340302061653595,7,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":37,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477598,2,639340302061777820,6,NULL,'{"First":34,"Done":3,"Failures":0,"Seconds":0.0139605,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477599,20,639340302061777820,8,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":38,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477600,2,639340302061899736,7,NULL,'{"First":37,"Done":1,"Failures":0,"Seconds":0.0115232,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477601,20,639340302061899736,9,'RunCommandTasks','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"First":39,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477582,68719477602,2,639340302062089068,8,NULL,'{"First":38,"Done":1,"Failures":0,"Seconds":0.0082353,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477603,2,639340302062099561,9,NULL,'{"First":39,"Done":1,"Failures":0,"Seconds":0.0043777,"Error":null}',NULL);
INSERT INTO history VALUES(68719477582,68719477604,20,639340302062099561,10,'CommitCommand','{"Run":{"JobId":"command","Run":"fd55dd2733e9","StartedAt":null},"Attempt":39,"Starts":40}',NULL);
INSERT INTO history VALUES(68719477582,68719477605,2,639340302062895113,10,NULL,'{"Output":{"Columns":[{"Name":"task","Type":"INTEGER"},{"Name":"input","Type":"VARCHAR"},{"Name":"status","Type":"VARCHAR"},{"Name":"exit_code","Type":"INTEGER"},{"Name":"attempts","Type":"INTEGER"},{"Name":"seconds","Type":"DOUBLE"},{"Name":"files","Type":"INTEGER"},{"Name":"error","Type":"VARCHAR"},{"Name":"archive","Type":"VARCHAR"}],"Container":"results","Files":["command/fd55dd2733e9/part-00000.parquet"],"FileCount":1,"Rows":40,"Bytes":1642,"Statistics":{"tasks":40,"failed":0,"reused":0,"files":0},"Artifacts":null},"Error":null}',NULL);
INSERT INTO history VALUES(68719477606,68719477607,1,639340302072031020,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719477606,68719477608,20,639340302072031020,0,'PlanCommand','{"JobId":"command-failed","Run":"70460c6dfda1","StartedAt":"2026-12-28T04:50:07.203102Z"}',NULL);
INSERT INTO history VALUES(68719477606,68719477609,2,639340302072176186,0,NULL,'{"Tasks":3,"Pending":3,"MaxFailures":0,"Parallel":2,"RangeSeconds":1,"Requires":[],"Error":null}',NULL);
INSERT INTO history VALUES(68719477606,68719477610,20,639340302072176186,1,'RunCommandTasks','{"Run":{"JobId":"command-failed","Run":"70460c6dfda1","StartedAt":null},"First":0,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477606,68719477611,20,639340302072176186,2,'RunCommandTasks','{"Run":{"JobId":"command-failed","Run":"70460c6dfda1","StartedAt":null},"First":1,"Count":1,"MaxFailures":0,"MaxSeconds":2,"Requires":[]}',NULL);
INSERT INTO history VALUES(68719477606,68719477612,2,639340302072600660,2,NULL,'{"First":1,"Done":1,"Failures":1,"Seconds":0.0136233,"Error":null}',NULL);
INSERT INTO history VALUES(68719477606,68719477613,2,639340302072607719,1,NULL,'{"First":0,"Done":1,"Failures":1,"Seconds":0.0161886,"Error":null}',NULL);
INSERT INTO history VALUES(68719477606,68719477614,20,639340302072607719,3,'CommitCommand','{"Run":{"JobId":"command-failed","Run":"70460c6dfda1","StartedAt":null},"Attempt":1,"Starts":4}',NULL);
INSERT INTO history VALUES(68719477606,68719477615,2,639340302072814736,3,NULL,'{"Output":null,"Error":{"Message":"2 of 3 tasks failed, and 0 completed. The program exited with code 1.","Task":"task 0","Blob":null,"Advice":"See: pipeline logs command-failed. To run the tasks that have not completed: pipeline restart command-failed"}}',NULL);
INSERT INTO history VALUES(68719477616,68719477617,1,639340302085676641,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719477616,68719477618,20,639340302085676641,0,'PlanCommand','{"JobId":"command-gang","Run":"fafaff0fba70","StartedAt":"2026-12-28T04:50:08.5676641Z"}',NULL);
INSERT INTO history VALUES(68719477616,68719477619,2,639340302089135919,0,NULL,'{"Tasks":1,"Pending":1,"MaxFailures":3,"Parallel":0,"RangeSeconds":0,"Requires":[],"Error":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477620,20,639340302089135919,1,'PlaceGang','{"Run":{"JobId":"command-gang","Run":"fafaff0fba70","StartedAt":null},"Attempt":0,"Host":0,"Address":null,"StartSeconds":0,"Requires":null,"Deadline":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477621,2,639340302090504045,1,NULL,'{"Hosts":[[]],"Error":null,"Address":null,"StartSeconds":0}',NULL);
INSERT INTO history VALUES(68719477616,68719477622,20,639340302090504045,2,'RunGangHost','{"Run":{"JobId":"command-gang","Run":"fafaff0fba70","StartedAt":null},"Attempt":0,"Host":0,"Address":null,"StartSeconds":0,"Requires":[],"Deadline":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477623,2,639340302093132037,2,NULL,'{"Outcome":0,"Error":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477624,20,639340302093132037,3,'PlaceGang','{"Run":{"JobId":"command-gang","Run":"fafaff0fba70","StartedAt":null},"Attempt":1,"Host":0,"Address":null,"StartSeconds":0,"Requires":null,"Deadline":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477625,2,639340302093975134,3,NULL,'{"Hosts":[[]],"Error":null,"Address":null,"StartSeconds":0}',NULL);
INSERT INTO history VALUES(68719477616,68719477626,20,639340302093975134,4,'RunGangHost','{"Run":{"JobId":"command-gang","Run":"fafaff0fba70","StartedAt":null},"Attempt":1,"Host":0,"Address":null,"StartSeconds":0,"Requires":[],"Deadline":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477627,2,639340302095092812,4,NULL,'{"Outcome":2,"Error":null}',NULL);
INSERT INTO history VALUES(68719477616,68719477628,20,639340302095092812,5,'CommitCommand','{"Run":{"JobId":"command-gang","Run":"fafaff0fba70","StartedAt":null},"Attempt":1,"Starts":2}',NULL);
INSERT INTO history VALUES(68719477616,68719477629,2,639340302095619438,5,NULL,'{"Output":{"Columns":[{"Name":"task","Type":"INTEGER"},{"Name":"input","Type":"VARCHAR"},{"Name":"status","Type":"VARCHAR"},{"Name":"exit_code","Type":"INTEGER"},{"Name":"attempts","Type":"INTEGER"},{"Name":"seconds","Type":"DOUBLE"},{"Name":"files","Type":"INTEGER"},{"Name":"error","Type":"VARCHAR"},{"Name":"archive","Type":"VARCHAR"}],"Container":"results","Files":["command-gang/fafaff0fba70/part-00000.parquet"],"FileCount":1,"Rows":1,"Bytes":1274,"Statistics":{"tasks":1,"failed":0,"reused":0,"files":0},"Artifacts":null},"Error":null}',NULL);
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
