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
INSERT INTO instances VALUES(137438953473,'evaluation','EvaluationJob','1.3',1,639342192377592421,639342192385573217,NULL,137438953480,'{"Progress":{"Stage":"compare","StageNumber":3,"Stages":3,"TasksDone":1,"TasksTotal":1,"RowsRead":0,"BytesRead":0,"Note":null},"Error":null,"Tasks":null}',NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE payloads (key INTEGER PRIMARY KEY, input TEXT, output TEXT);
INSERT INTO payloads VALUES(137438953473,'{"Id":"evaluation","Name":"evaluation","SubmittedAt":"2026-12-30T09:20:37.7228442+00:00","Kind":"evaluation","Owner":{"Name":"key:f2e9d0c9","Role":3,"UserCreatedAt":null,"EntraGroups":null}}','{"Columns":[{"Name":"model","Type":"VARCHAR"},{"Name":"rmse","Type":"DOUBLE"},{"Name":"mae","Type":"DOUBLE"},{"Name":"r2","Type":"DOUBLE"},{"Name":"rows","Type":"BIGINT"}],"Container":"results","Files":["evaluation/f5acfa57fe7a-evaluation.parquet"],"FileCount":1,"Rows":2,"Bytes":784,"Statistics":{"testRows":3376,"promoted":1},"Artifacts":null,"Warnings":["Promoted places/1 (rmse 18.8763), which beats the baseline (rmse 22.8661).","places/1 was trained on this dataset, which inflates its metrics."]}');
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
INSERT INTO history VALUES(137438953473,137438953474,1,639342192377643725,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(137438953473,137438953475,20,639342192377643725,0,'PlanEvaluation','{"JobId":"evaluation","Run":"f5acfa57fe7a","StartedAt":"2026-12-30T09:20:37.7643725Z"}',NULL);
INSERT INTO history VALUES(137438953473,137438953476,2,639342192380720941,0,NULL,'{"Tasks":1,"Milliseconds":0,"Output":null,"Error":null}',NULL);
INSERT INTO history VALUES(137438953473,137438953477,20,639342192380720941,1,'ScoreEvaluation','{"JobId":"evaluation","JobRun":"f5acfa57fe7a","Task":0}',NULL);
INSERT INTO history VALUES(137438953473,137438953478,2,639342192384213506,1,NULL,'{"Tasks":0,"Milliseconds":325,"Output":null,"Error":null}',NULL);
INSERT INTO history VALUES(137438953473,137438953479,20,639342192384213506,2,'CommitEvaluation','{"JobId":"evaluation","Run":"f5acfa57fe7a","StartedAt":null}',NULL);
INSERT INTO history VALUES(137438953473,137438953480,2,639342192385394902,2,NULL,'{"Tasks":0,"Milliseconds":0,"Output":{"Columns":[{"Name":"model","Type":"VARCHAR"},{"Name":"rmse","Type":"DOUBLE"},{"Name":"mae","Type":"DOUBLE"},{"Name":"r2","Type":"DOUBLE"},{"Name":"rows","Type":"BIGINT"}],"Container":"results","Files":["evaluation/f5acfa57fe7a-evaluation.parquet"],"FileCount":1,"Rows":2,"Bytes":784,"Statistics":{"testRows":3376,"promoted":1},"Artifacts":null,"Warnings":["Promoted places/1 (rmse 18.8763), which beats the baseline (rmse 22.8661).","places/1 was trained on this dataset, which inflates its metrics."]},"Error":null}',NULL);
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
