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
INSERT INTO instances VALUES(137438953473,'evaluation','EvaluationJob','1.3',1,639342204824142280,639342204868057340,NULL,137438953480,'{"Progress":{"Stage":"compare","StageNumber":3,"Stages":3,"TasksDone":1,"TasksTotal":1,"RowsRead":0,"BytesRead":50094,"Note":null},"Error":null,"Tasks":null}',NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE payloads (key INTEGER PRIMARY KEY, input TEXT, output TEXT);
INSERT INTO payloads VALUES(137438953473,'{"Id":"evaluation","Name":"evaluation","SubmittedAt":"2026-12-30T09:41:22.1851185+00:00","Kind":"evaluation","Owner":{"Name":"key:00fbe6ba","Role":3,"UserCreatedAt":null,"EntraGroups":null}}','{"Columns":[{"Name":"model","Type":"VARCHAR"},{"Name":"rmse","Type":"DOUBLE"},{"Name":"mae","Type":"DOUBLE"},{"Name":"r2","Type":"DOUBLE"},{"Name":"rows","Type":"BIGINT"}],"Container":"results","Files":["evaluation/30e663e7206f-evaluation.parquet"],"FileCount":1,"Rows":2,"Bytes":784,"Statistics":{"testRows":3376,"bytesRead":50094,"promoted":1},"Artifacts":null,"Warnings":["Promoted places/1 (rmse 18.8763), which beats the baseline (rmse 22.8661).","places/1 was trained on this dataset, which inflates its metrics."]}');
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
INSERT INTO history VALUES(137438953473,137438953474,1,639342204824384924,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(137438953473,137438953475,20,639342204824384924,0,'PlanEvaluation','{"JobId":"evaluation","Run":"30e663e7206f","StartedAt":"2026-12-30T09:41:22.4384924Z"}',NULL);
INSERT INTO history VALUES(137438953473,137438953476,2,639342204835009885,0,NULL,'{"Tasks":1,"Milliseconds":0,"Output":null,"Error":null}',NULL);
INSERT INTO history VALUES(137438953473,137438953477,20,639342204835009885,1,'ScoreEvaluation','{"JobId":"evaluation","JobRun":"30e663e7206f","Task":0}',NULL);
INSERT INTO history VALUES(137438953473,137438953478,2,639342204856644066,1,NULL,'{"Tasks":0,"Milliseconds":2062,"Output":null,"Error":null}',NULL);
INSERT INTO history VALUES(137438953473,137438953479,20,639342204856644066,2,'CommitEvaluation','{"JobId":"evaluation","Run":"30e663e7206f","Owner":{"Name":"key:00fbe6ba","Role":3,"UserCreatedAt":null,"EntraGroups":null}}',NULL);
INSERT INTO history VALUES(137438953473,137438953480,2,639342204866793043,2,NULL,'{"Tasks":0,"Milliseconds":0,"Output":{"Columns":[{"Name":"model","Type":"VARCHAR"},{"Name":"rmse","Type":"DOUBLE"},{"Name":"mae","Type":"DOUBLE"},{"Name":"r2","Type":"DOUBLE"},{"Name":"rows","Type":"BIGINT"}],"Container":"results","Files":["evaluation/30e663e7206f-evaluation.parquet"],"FileCount":1,"Rows":2,"Bytes":784,"Statistics":{"testRows":3376,"bytesRead":50094,"promoted":1},"Artifacts":null,"Warnings":["Promoted places/1 (rmse 18.8763), which beats the baseline (rmse 22.8661).","places/1 was trained on this dataset, which inflates its metrics."]},"Error":null}',NULL);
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
