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
INSERT INTO instances VALUES(68719476737,'operation-d8e19efb677e41ce89e3a8fc69b70f60','DatasetOperation','1.1',1,639339074015678454,639339074018101597,NULL,68719476742,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
INSERT INTO instances VALUES(68719476743,'operation-3412868de8404099b35e1935b7fef797','DatasetOperation','1.1',1,639339074019357392,639339074031137723,NULL,68719476746,NULL,NULL,NULL,NULL,NULL,NULL,NULL);
CREATE TABLE payloads (key INTEGER PRIMARY KEY, input TEXT, output TEXT);
INSERT INTO payloads VALUES(68719476737,'{"Dataset":"notes","Path":"birds.txt","Query":"?sha256=b1e3c2ec1a80a8ccdbcdb04b26a5896ea2c7ef8b3774dbb004bd3b1aaa195bec"}','{"Status":201,"ContentType":"application/json; charset=utf-8","Body":"{\u0022container\u0022:\u0022datasets\u0022,\u0022path\u0022:\u0022notes/birds.txt\u0022,\u0022length\u0022:4,\u0022eTag\u0022:\u00228df63801dd59e23-4\u0022,\u0022lastModified\u0022:\u00222026-12-26T18:43:21.7402403\u002B00:00\u0022}"}');
INSERT INTO payloads VALUES(68719476743,'{"Dataset":"notes","Path":null,"Query":null}','{"Status":204,"ContentType":null,"Body":null}');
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
INSERT INTO history VALUES(68719476737,68719476738,1,639339074015770602,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719476737,68719476739,20,639339074015770602,0,'RunOperation','{"Dataset":"notes","Path":"birds.txt","Query":"?sha256=b1e3c2ec1a80a8ccdbcdb04b26a5896ea2c7ef8b3774dbb004bd3b1aaa195bec"}',NULL);
INSERT INTO history VALUES(68719476737,68719476740,2,639339074017741106,0,NULL,'{"Status":201,"ContentType":"application/json; charset=utf-8","Body":"{\u0022container\u0022:\u0022datasets\u0022,\u0022path\u0022:\u0022notes/birds.txt\u0022,\u0022length\u0022:4,\u0022eTag\u0022:\u00228df63801dd59e23-4\u0022,\u0022lastModified\u0022:\u00222026-12-26T18:43:21.7402403\u002B00:00\u0022}"}',NULL);
INSERT INTO history VALUES(68719476737,68719476741,20,639339074017741106,1,'RemoveUploadParts','{"Dataset":"notes","Path":"birds.txt","Query":"?sha256=b1e3c2ec1a80a8ccdbcdb04b26a5896ea2c7ef8b3774dbb004bd3b1aaa195bec"}',NULL);
INSERT INTO history VALUES(68719476737,68719476742,2,639339074017929149,1,NULL,NULL,NULL);
INSERT INTO history VALUES(68719476743,68719476744,1,639339074019425848,NULL,NULL,NULL,NULL);
INSERT INTO history VALUES(68719476743,68719476745,20,639339074019425848,0,'RunOperation','{"Dataset":"notes","Path":null,"Query":null}',NULL);
INSERT INTO history VALUES(68719476743,68719476746,2,639339074031068045,0,NULL,'{"Status":204,"ContentType":null,"Body":null}',NULL);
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
