-- PostgreSQL's system catalogs, as far as clients ask for them, in DuckDB's dialect. A definition may use only those above it, and has no
-- semicolon inside. A macro pgf_NAME stands for the function NAME.

-- CatalogEngine fills these. Their columns have names that no argument of a macro can have.
CREATE TABLE _session (_user VARCHAR, _database VARCHAR);
CREATE TABLE _settings (_setting VARCHAR, _value VARCHAR);
CREATE TABLE _types (_oid BIGINT, _name VARCHAR, _sql VARCHAR, _length BIGINT, _category VARCHAR, _array BIGINT, _element BIGINT);
CREATE TABLE _relations (_oid BIGINT, _name VARCHAR, _kind VARCHAR, _bytes BIGINT, _query VARCHAR);
CREATE TABLE _columns (_relation BIGINT, _number BIGINT, _column VARCHAR, _type BIGINT, _modifier BIGINT);

-- The operator ~ searches in PostgreSQL, and matches the whole string in DuckDB.
CREATE MACRO regexp_full_match(s, pattern) AS regexp_matches(s, pattern);

-- The session.
CREATE MACRO pgf_version() AS 'PostgreSQL 15.0 (Pipeline)';
CREATE MACRO pgf_current_user() AS (SELECT _user FROM _session);
CREATE MACRO pgf_session_user() AS pgf_current_user();
CREATE MACRO pgf_current_database() AS (SELECT _database FROM _session);
CREATE MACRO pgf_current_catalog() AS pgf_current_database();
CREATE MACRO pgf_current_schema() AS 'public';
CREATE MACRO pgf_current_schemas(implicit) AS CASE WHEN implicit THEN ['pg_catalog', 'public'] ELSE ['public'] END;
CREATE MACRO pgf_current_setting(n, missing_ok := true) AS (SELECT _value FROM _settings WHERE lower(_setting) = lower(n));
CREATE MACRO pgf_pg_backend_pid() AS 0;
CREATE MACRO pgf_pg_is_in_recovery() AS false;
CREATE MACRO pgf_pg_advisory_unlock_all() AS '';
CREATE MACRO pgf_pg_get_userbyid(id) AS pgf_current_user();
CREATE MACRO pgf_pg_encoding_to_char(id) AS 'UTF8';

-- Names and OIDs.
CREATE MACRO pgf_quote_ident(n) AS CASE WHEN regexp_matches(n, '^[a-z_][a-z0-9_]*$') THEN n ELSE '"' || replace(n, '"', '""') || '"' END;
CREATE MACRO pgf_format_type(id, modifier) AS (SELECT _sql FROM _types WHERE _oid = id)
  || CASE WHEN modifier > 0 THEN '(' || (modifier >> 16) || ',' || ((modifier - 4) & 65535) || ')' ELSE '' END;
CREATE MACRO pgf_to_regtype(n) AS (SELECT min(_oid) FROM _types WHERE n IN (_name, _sql));
CREATE MACRO pgf_to_regclass(n) AS CASE WHEN n LIKE '%pg_class' THEN 1259
  ELSE (SELECT min(_oid) FROM _relations WHERE _name = trim(regexp_replace(n, '^"?public"?\.', ''), '"')) END;
CREATE MACRO pgf_regclass(x VARCHAR) AS pgf_to_regclass(x), (x BIGINT) AS (SELECT _name FROM _relations WHERE _oid = x);
CREATE MACRO pgf_regtype(x VARCHAR) AS pgf_to_regtype(x), (x BIGINT) AS pgf_format_type(x, -1);
CREATE MACRO pgf_regnamespace(x VARCHAR) AS CASE x WHEN 'public' THEN 2200 WHEN 'pg_catalog' THEN 11 END,
  (x BIGINT) AS CASE x WHEN 2200 THEN 'public' WHEN 11 THEN 'pg_catalog' END;
CREATE MACRO pgf_regproc(x) AS CASE WHEN x LIKE '%array_in' THEN 750 WHEN x LIKE '%array_recv' THEN 2400 END;

-- Properties of objects. Every role that may query sees every table.
CREATE MACRO pgf_pg_table_is_visible(id) AS true;
CREATE MACRO pgf_pg_type_is_visible(id) AS true;
CREATE MACRO pgf_pg_function_is_visible(id) AS true;
CREATE MACRO pgf_has_table_privilege(a, b) AS upper(b) = 'SELECT', (a, b, c) AS upper(c) = 'SELECT';
CREATE MACRO pgf_has_schema_privilege(a, b) AS upper(b) = 'USAGE', (a, b, c) AS upper(c) = 'USAGE';
CREATE MACRO pgf_has_database_privilege(a, b) AS upper(b) = 'CONNECT', (a, b, c) AS upper(c) = 'CONNECT';
CREATE MACRO pgf_pg_has_role(a, b) AS false, (a, b, c) AS false;
CREATE MACRO pgf_pg_relation_is_publishable(id) AS false;
CREATE MACRO pgf_pg_get_viewdef(id) AS (SELECT _query FROM _relations WHERE _oid = id),
  (id, pretty) AS (SELECT _query FROM _relations WHERE _oid = id);
CREATE MACRO pgf_pg_table_size(id) AS (SELECT _bytes FROM _relations WHERE _oid = id);
CREATE MACRO pgf_pg_relation_size(id) AS pgf_pg_table_size(id);
CREATE MACRO pgf_pg_total_relation_size(id) AS pgf_pg_table_size(id);
CREATE MACRO pgf_pg_database_size(id) AS (SELECT coalesce(sum(_bytes), 0)::BIGINT FROM _relations);
CREATE MACRO pgf_pg_size_pretty(bytes) AS format_bytes(bytes);
CREATE MACRO pgf_array_upper(a, dimension) AS nullif(len(a), 0);

-- These describe what datasets do not have.
CREATE MACRO pgf_obj_description(a) AS NULL::VARCHAR, (a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_col_description(a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_shobj_description(a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_expr(a, b) AS NULL::VARCHAR, (a, b, c) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_constraintdef(a) AS NULL::VARCHAR, (a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_indexdef(a) AS NULL::VARCHAR, (a, b, c) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_ruledef(a) AS NULL::VARCHAR, (a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_partkeydef(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_function_result(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_function_arguments(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_serial_sequence(a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_statisticsobjdef_columns(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_partition_ancestors(a) AS NULL::BIGINT;
CREATE MACRO pgf__pg_expandarray(a) AS {x: a[1], n: 1};

-- pg_catalog
CREATE VIEW pg_namespace AS SELECT oid::BIGINT AS oid, nspname, 10::BIGINT AS nspowner, NULL::VARCHAR[] AS nspacl
  FROM (VALUES (11, 'pg_catalog'), (2200, 'public'), (13000, 'information_schema')) AS n(oid, nspname);
CREATE VIEW pg_class AS SELECT _oid AS oid, _name AS relname, 2200::BIGINT AS relnamespace, 0::BIGINT AS reltype, 0::BIGINT AS reloftype,
  10::BIGINT AS relowner, 0::BIGINT AS relam, 0::BIGINT AS reltablespace, (_bytes // 8192)::INTEGER AS relpages, -1::FLOAT AS reltuples,
  0::BIGINT AS reltoastrelid, false AS relhasindex, false AS relisshared, 'p' AS relpersistence,
  CASE _kind WHEN 'view' THEN 'v' WHEN 'materialized view' THEN 'm' ELSE 'r' END AS relkind, 0::SMALLINT AS relchecks,
  false AS relhasrules, false AS relhastriggers, false AS relhassubclass, false AS relrowsecurity, false AS relforcerowsecurity,
  true AS relispopulated, 'd' AS relreplident, false AS relispartition, NULL::VARCHAR[] AS relacl, NULL::VARCHAR[] AS reloptions,
  NULL::VARCHAR AS relpartbound FROM _relations;
CREATE VIEW pg_type AS SELECT _oid AS oid, _name AS typname, 11::BIGINT AS typnamespace, 10::BIGINT AS typowner,
  _length::SMALLINT AS typlen, _length BETWEEN 1 AND 8 AS typbyval, 'b' AS typtype, _category AS typcategory, true AS typisdefined,
  ',' AS typdelim, 0::BIGINT AS typrelid, _element AS typelem, _array AS typarray, if(_element > 0, 750, 0)::BIGINT AS typinput,
  if(_element > 0, 2400, 0)::BIGINT AS typreceive, false AS typnotnull, 0::BIGINT AS typbasetype, -1 AS typtypmod, 0 AS typndims,
  0::BIGINT AS typcollation, NULL::VARCHAR AS typdefault FROM _types;
CREATE VIEW pg_attribute AS SELECT _relation AS attrelid, _column AS attname, _type AS atttypid, -1 AS attstattarget,
  _length::SMALLINT AS attlen, _number::SMALLINT AS attnum, (_element > 0)::INTEGER AS attndims, _modifier::INTEGER AS atttypmod,
  'p' AS attstorage, '' AS attcompression, false AS attnotnull, false AS atthasdef, '' AS attidentity, '' AS attgenerated,
  false AS attisdropped, true AS attislocal, 0 AS attinhcount, 0::BIGINT AS attcollation, NULL::VARCHAR[] AS attacl,
  NULL::VARCHAR[] AS attoptions, NULL::VARCHAR[] AS attfdwoptions FROM _columns JOIN _types ON _oid = _type
  ORDER BY _relation, _number;
CREATE VIEW pg_proc AS SELECT oid::BIGINT AS oid, proname, 11::BIGINT AS pronamespace, 'f' AS prokind, 0::BIGINT AS prorettype
  FROM (VALUES (750, 'array_in'), (2400, 'array_recv')) AS p(oid, proname);
CREATE VIEW pg_database AS SELECT 1::BIGINT AS oid, _database AS datname, 10::BIGINT AS datdba, 6 AS encoding, 'c' AS datlocprovider,
  false AS datistemplate, true AS datallowconn, -1 AS datconnlimit, 1663::BIGINT AS dattablespace, 'C' AS datcollate, 'C' AS datctype,
  NULL::VARCHAR AS daticulocale, NULL::VARCHAR[] AS datacl FROM _session;
CREATE VIEW pg_tablespace AS SELECT 1663::BIGINT AS oid, 'pg_default' AS spcname;
CREATE VIEW pg_roles AS SELECT 10::BIGINT AS oid, _user AS rolname, false AS rolsuper, true AS rolinherit, false AS rolcreaterole,
  false AS rolcreatedb, true AS rolcanlogin, false AS rolreplication, -1 AS rolconnlimit, NULL::TIMESTAMPTZ AS rolvaliduntil,
  false AS rolbypassrls FROM _session;
CREATE VIEW pg_user AS SELECT _user AS usename, 10::BIGINT AS usesysid, false AS usecreatedb, false AS usesuper FROM _session;
CREATE VIEW pg_settings AS SELECT _setting AS name, _value AS setting, '' AS short_desc FROM _settings;
CREATE VIEW pg_tables AS SELECT 'public' AS schemaname, _name AS tablename, _user AS tableowner, NULL::VARCHAR AS tablespace,
  false AS hasindexes, false AS hasrules, false AS hastriggers, false AS rowsecurity FROM _relations, _session WHERE _kind = 'table';
CREATE VIEW pg_views AS SELECT 'public' AS schemaname, _name AS viewname, _user AS viewowner, _query AS definition
  FROM _relations, _session WHERE _kind = 'view';
CREATE VIEW pg_matviews AS SELECT 'public' AS schemaname, _name AS matviewname, _user AS matviewowner, true AS ispopulated,
  _query AS definition FROM _relations, _session WHERE _kind = 'materialized view';
CREATE VIEW pg_get_keywords AS SELECT keyword_name AS word FROM duckdb_keywords();

-- These have no rows.
CREATE TABLE pg_am (oid BIGINT, amname VARCHAR);
CREATE TABLE pg_attrdef (oid BIGINT, adrelid BIGINT, adnum SMALLINT, adbin VARCHAR);
CREATE TABLE pg_auth_members (roleid BIGINT, member BIGINT);
CREATE TABLE pg_collation (oid BIGINT, collname VARCHAR, collnamespace BIGINT);
CREATE TABLE pg_constraint (oid BIGINT, conname VARCHAR, connamespace BIGINT, contype VARCHAR, condeferrable BOOLEAN, condeferred BOOLEAN,
  conrelid BIGINT, contypid BIGINT, conindid BIGINT, confrelid BIGINT, confupdtype VARCHAR, confdeltype VARCHAR, conkey SMALLINT[],
  confkey SMALLINT[], conparentid BIGINT, conislocal BOOLEAN, convalidated BOOLEAN, connoinherit BOOLEAN, coninhcount SMALLINT);
CREATE TABLE pg_depend (classid BIGINT, objid BIGINT, objsubid INTEGER, refclassid BIGINT, refobjid BIGINT, refobjsubid INTEGER,
  deptype VARCHAR);
CREATE TABLE pg_description (objoid BIGINT, classoid BIGINT, objsubid INTEGER, description VARCHAR);
CREATE TABLE pg_enum (oid BIGINT, enumtypid BIGINT, enumsortorder FLOAT, enumlabel VARCHAR);
CREATE TABLE pg_extension (oid BIGINT, extname VARCHAR, extnamespace BIGINT, extversion VARCHAR);
CREATE TABLE pg_index (indexrelid BIGINT, indrelid BIGINT, indnatts SMALLINT, indnkeyatts SMALLINT, indisunique BOOLEAN,
  indnullsnotdistinct BOOLEAN, indisprimary BOOLEAN, indisclustered BOOLEAN, indisvalid BOOLEAN, indkey SMALLINT[], indclass BIGINT[],
  indoption SMALLINT[], indexprs VARCHAR, indpred VARCHAR);
CREATE TABLE pg_inherits (inhrelid BIGINT, inhparent BIGINT, inhseqno INTEGER, inhdetachpending BOOLEAN);
CREATE TABLE pg_opclass (oid BIGINT, opcname VARCHAR, opcdefault BOOLEAN);
CREATE TABLE pg_policy (oid BIGINT, polname VARCHAR, polrelid BIGINT, polcmd VARCHAR, polpermissive BOOLEAN, polroles BIGINT[],
  polqual VARCHAR, polwithcheck VARCHAR);
CREATE TABLE pg_publication (oid BIGINT, pubname VARCHAR, puballtables BOOLEAN);
CREATE TABLE pg_publication_namespace (oid BIGINT, pnpubid BIGINT, pnnspid BIGINT);
CREATE TABLE pg_publication_rel (oid BIGINT, prpubid BIGINT, prrelid BIGINT, prqual VARCHAR, prattrs SMALLINT[]);
CREATE TABLE pg_range (rngtypid BIGINT, rngsubtype BIGINT, rngmultitypid BIGINT);
CREATE TABLE pg_rewrite (oid BIGINT, rulename VARCHAR, ev_class BIGINT);
CREATE TABLE pg_sequence (seqrelid BIGINT, seqstart BIGINT, seqincrement BIGINT, seqmax BIGINT, seqmin BIGINT, seqcache BIGINT,
  seqcycle BOOLEAN);
CREATE TABLE pg_statistic_ext (oid BIGINT, stxrelid BIGINT, stxname VARCHAR, stxnamespace BIGINT, stxstattarget INTEGER,
  stxkind VARCHAR[]);

-- information_schema. Unlike PostgreSQL's, it lists materialized views, so that tools which read only this find them.
CREATE VIEW schemata AS SELECT _database AS catalog_name, nspname AS schema_name, _user AS schema_owner FROM pg_namespace, _session;
CREATE VIEW "tables" AS SELECT _database AS table_catalog, 'public' AS table_schema, _name AS table_name,
  if(_kind = 'table', 'BASE TABLE', 'VIEW') AS table_type, if(_kind = 'table', 'YES', 'NO') AS is_insertable_into FROM _relations, _session;
CREATE VIEW views AS SELECT _database AS table_catalog, 'public' AS table_schema, _name AS table_name, _query AS view_definition,
  'NONE' AS check_option, 'NO' AS is_updatable FROM _relations, _session WHERE _kind <> 'table';
CREATE VIEW "columns" AS SELECT _database AS table_catalog, 'public' AS table_schema, r._name AS table_name, _column AS column_name,
  _number::INTEGER AS ordinal_position, NULL::VARCHAR AS column_default, 'YES' AS is_nullable,
  if(_element > 0, 'ARRAY', _sql) AS data_type, NULL::INTEGER AS character_maximum_length,
  NULL::INTEGER AS character_octet_length, NULL::INTEGER AS numeric_precision_radix, NULL::INTEGER AS datetime_precision,
  NULL::VARCHAR AS character_set_catalog, NULL::VARCHAR AS character_set_schema, NULL::VARCHAR AS character_set_name,
  NULL::VARCHAR AS collation_catalog, NULL::VARCHAR AS collation_name, NULL::VARCHAR AS domain_name,
  if(_modifier > 0, _modifier >> 16, NULL)::INTEGER AS numeric_precision,
  if(_modifier > 0, (_modifier - 4) & 65535, NULL)::INTEGER AS numeric_scale, 'pg_catalog' AS udt_schema, t._name AS udt_name,
  'NO' AS is_identity, 'NEVER' AS is_generated FROM _columns JOIN _relations r ON r._oid = _relation JOIN _types t ON t._oid = _type,
  _session ORDER BY r._name, _number;
CREATE VIEW character_sets AS SELECT 'UTF8' AS character_set_name;
CREATE TABLE table_constraints (constraint_catalog VARCHAR, constraint_schema VARCHAR, constraint_name VARCHAR, table_catalog VARCHAR,
  table_schema VARCHAR, table_name VARCHAR, constraint_type VARCHAR);
CREATE TABLE key_column_usage (constraint_catalog VARCHAR, constraint_schema VARCHAR, constraint_name VARCHAR, table_catalog VARCHAR,
  table_schema VARCHAR, table_name VARCHAR, column_name VARCHAR, ordinal_position INTEGER, position_in_unique_constraint INTEGER);
CREATE TABLE referential_constraints (constraint_catalog VARCHAR, constraint_schema VARCHAR, constraint_name VARCHAR,
  unique_constraint_catalog VARCHAR, unique_constraint_schema VARCHAR, unique_constraint_name VARCHAR);
