-- PostgreSQL's system catalogs, as far as clients ask for them, in DuckDB's dialect. A definition may use only those above it, and has no
-- semicolon inside. A macro pgf_NAME stands for the function NAME.

-- CatalogRows fills these. Their columns have names that no argument of a macro can have.
CREATE TABLE _session (_user VARCHAR, _database VARCHAR, _version VARCHAR);
CREATE TABLE _settings (_setting VARCHAR, _value VARCHAR);
CREATE TABLE _cursors (_cursor VARCHAR, _is_held BOOLEAN);
CREATE TABLE _types (_oid BIGINT, _name VARCHAR, _sql VARCHAR, _length BIGINT, _category VARCHAR, _array BIGINT, _element BIGINT);
CREATE TABLE _schemas (_oid BIGINT, _schema VARCHAR, _comment VARCHAR, _path_position BIGINT, _owner_id BIGINT, _owner VARCHAR);
CREATE TABLE _relations (_oid BIGINT, _name VARCHAR, _kind VARCHAR, _bytes BIGINT, _query VARCHAR, _namespace BIGINT, _schema VARCHAR,
  _comment VARCHAR, _is_visible BOOLEAN, _has_keys BOOLEAN, _checks BIGINT, _owner_id BIGINT, _owner VARCHAR);
CREATE TABLE _columns (_relation BIGINT, _number BIGINT, _column VARCHAR, _type BIGINT, _modifier BIGINT, _not_null BOOLEAN,
  _default VARCHAR, _remark VARCHAR);
-- A key is also shown as an index, with the same OID.
CREATE TABLE _constraints (_id BIGINT, _relation BIGINT, _constraint VARCHAR, _letter VARCHAR, _numbers VARCHAR, _body VARCHAR);
-- Each user is here by name and by OID.
CREATE TABLE _privileges (_holder VARCHAR, _object BIGINT, _level BIGINT);

-- Helpers.
CREATE MACRO _quote(n) AS CASE WHEN regexp_matches(n, '^[a-z_][a-z0-9_]*$') THEN n ELSE '"' || replace(n, '"', '""') || '"' END;
CREATE MACRO _missing(code, kind, n) AS if(n IS NULL, NULL, error('[code:' || code || '] There is no ' || kind || ' "' || n || '".'));
CREATE VIEW _key_columns AS SELECT * FROM (SELECT *, unnest(_numbers::BIGINT[]) AS _number,
  generate_subscripts(_numbers::BIGINT[], 1) AS _position FROM _constraints) JOIN _columns USING (_relation, _number);
CREATE VIEW _classes AS SELECT * FROM _relations UNION ALL SELECT _id, _constraint, 'index', 0, NULL, _namespace, _schema, NULL,
  _is_visible, false, 0, _owner_id, _owner FROM _constraints JOIN _relations ON _oid = _relation WHERE _letter <> 'c';
CREATE VIEW _indexes AS SELECT _id, _constraint, _schema, _name, 'CREATE UNIQUE INDEX ' || _quote(_constraint) || ' ON ' || _quote(_schema)
  || '.' || _quote(_name) || ' USING btree (' || _body || ')' AS _definition FROM _constraints JOIN _relations ON _oid = _relation
  WHERE _letter <> 'c';
-- Each type has an input, an output, a receive and a send function, and all arrays share theirs. Drivers know types by their names.
CREATE MACRO _function_of(id, element, n) AS (if(element > 0, 0, id) * 4 + n + 1)::BIGINT;
CREATE VIEW _functions AS SELECT DISTINCT _function_of(_oid, _element, _n) AS _function, CASE WHEN _element > 0 THEN 'array_'
  WHEN _category IN ('D', 'T') OR _name IN ('json', 'jsonb', 'numeric', 'uuid') THEN _name || '_' ELSE _name END || _suffix AS _procedure,
  CASE _n WHEN 1 THEN 25 WHEN 3 THEN 17 ELSE if(_element > 0, 1009, _oid) END AS _result
  FROM _types, (VALUES (0, 'in'), (1, 'out'), (2, 'recv'), (3, 'send')) AS s(_n, _suffix);

-- The session. Variables are constants, so unlike subqueries they may be the arguments of table functions.
SET VARIABLE _who = (SELECT _session FROM _session);
SET VARIABLE _setting_values = (SELECT map(list(lower(_setting)), list(_value)) FROM _settings);
SET VARIABLE _path = (SELECT coalesce(list(_schema ORDER BY _path_position), []) FROM _schemas WHERE _path_position IS NOT NULL);
SET VARIABLE _implicit_path = (SELECT coalesce(list(_schema ORDER BY _schema DESC), []) FROM _schemas
  WHERE _path_position IS NULL AND _schema IN ('pg_temp', 'pg_catalog'));
CREATE MACRO pgf_version() AS getvariable('_who')['_version'];
CREATE MACRO pgf_current_user() AS getvariable('_who')['_user'];
CREATE MACRO pgf_session_user() AS pgf_current_user();
CREATE MACRO pgf_current_database() AS getvariable('_who')['_database'];
CREATE MACRO pgf_current_catalog() AS pgf_current_database();
CREATE MACRO pgf_current_role() AS pgf_current_user();
CREATE MACRO pgf_user() AS pgf_current_user();
CREATE MACRO pgf_current_schema() AS getvariable('_path')[1];
CREATE MACRO pgf_current_schemas(implicit) AS if(implicit, getvariable('_implicit_path'), []) || getvariable('_path');
CREATE MACRO pgf_current_setting(n, missing_ok := false) AS coalesce(getvariable('_setting_values')[lower(n)],
  if(missing_ok, NULL, _missing('unknown-object', 'setting', n)));
-- The session applies the value.
CREATE MACRO pgf_set_config(n, new_value, is_local) AS new_value::VARCHAR;
CREATE MACRO pgf_pg_client_encoding() AS pgf_current_setting('client_encoding');
CREATE MACRO pgf_pg_my_temp_schema() AS (SELECT coalesce(min(_oid), 0) FROM _schemas WHERE _schema = 'pg_temp');
CREATE MACRO pgf_pg_is_other_temp_schema(id) AS false;
CREATE MACRO pgf_pg_backend_pid() AS 0;
CREATE MACRO pgf_pg_is_in_recovery() AS false;
CREATE MACRO pgf_pg_advisory_unlock_all() AS '';
CREATE VIEW _roles AS SELECT 10::BIGINT AS _role_id, _user AS _role FROM _session
  UNION SELECT _owner_id, _owner FROM _schemas UNION SELECT _owner_id, _owner FROM _relations;
CREATE MACRO pgf_pg_get_userbyid(id) AS (SELECT _role FROM _roles WHERE _role_id = id);
CREATE MACRO pgf_pg_encoding_to_char(id) AS 'UTF8';

-- Names and OIDs.
CREATE MACRO pgf_parse_ident(n) AS list_transform(regexp_extract_all(n, '"(?:[^"]|"")*"|[^.\s]+'),
  lambda _part: if(_part LIKE '"%', replace(_part[2:-2], '""', '"'), lower(_part)));
CREATE MACRO pgf_format_type(id, modifier) AS (SELECT _sql FROM _types WHERE _oid = id)
  || CASE WHEN modifier > 0 THEN '(' || (modifier >> 16) || ',' || ((modifier - 4) & 65535) || ')' ELSE '' END;
CREATE MACRO pgf_to_regtype(n) AS CASE lower(n) WHEN 'int' THEN 23 WHEN 'trigger' THEN 2279
  ELSE (SELECT min(_oid) FROM _types WHERE replace(lower(n), 'pg_catalog.', '') IN (_name, _sql)) END;
CREATE MACRO _system_classes() AS MAP {'pg_type': 1247, 'pg_attribute': 1249, 'pg_proc': 1255, 'pg_class': 1259, 'pg_authid': 1260,
  'pg_database': 1262, 'pg_attrdef': 2604, 'pg_constraint': 2606, 'pg_namespace': 2615, 'pg_rewrite': 2618, 'pg_trigger': 2620,
  'pg_extension': 3079};
CREATE MACRO _system_class(n) AS _system_classes()[replace(n, 'pg_catalog.', '')];
CREATE MACRO pgf_to_regclass(n) AS coalesce(_system_class(n), (SELECT arg_max(_oid, (_name = _parts[-1])::INTEGER)
  FROM _classes, (SELECT pgf_parse_ident(n) AS _parts)
  WHERE _parts[-1] IN (_name, lower(_name)) AND if(len(_parts) > 1, _schema = _parts[-2], _is_visible)));
CREATE MACRO pgf_to_regnamespace(n) AS (SELECT min(_oid) FROM _schemas WHERE _schema = pgf_parse_ident(n)[1]);
-- A cast to one of these types gives the OID of a name, and the name of an OID.
CREATE MACRO pgf_regclass(x VARCHAR) AS coalesce(TRY_CAST(x AS BIGINT), pgf_to_regclass(x), _missing('unknown-table', 'table', x)),
  (x BIGINT) AS coalesce((SELECT if(_is_visible, '', _quote(_schema) || '.') || _quote(_name) FROM _classes WHERE _oid = x),
    map(map_values(_system_classes())::BIGINT[], map_keys(_system_classes()))[x], if(x = 0, '-', x::VARCHAR));
CREATE MACRO pgf_regtype(x VARCHAR) AS coalesce(pgf_to_regtype(x), _missing('unknown-object', 'type', x)),
  (x BIGINT) AS if(x = 0, '-', pgf_format_type(x, -1));
CREATE MACRO pgf_regnamespace(x VARCHAR) AS coalesce(pgf_to_regnamespace(x), _missing('unknown-schema', 'schema', x)),
  (x BIGINT) AS (SELECT _quote(_schema) FROM _schemas WHERE _oid = x);
CREATE MACRO pgf_regproc(x VARCHAR) AS (SELECT _function FROM _functions WHERE _procedure = replace(x, 'pg_catalog.', '')),
  (x BIGINT) AS (SELECT _procedure FROM _functions WHERE _function = x);
-- CatalogRewriter casts an int2vector to this to print it.
CREATE MACRO pgf_regvector(x) AS array_to_string(x, ' ');

-- Properties of objects. A lookup in a map keeps the argument out of the subquery, where DuckDB could not choose between the overloads
-- above.
CREATE MACRO pgf_regclassin(x) AS coalesce(TRY_CAST(x AS BIGINT), pgf_to_regclass(x::VARCHAR), _missing('unknown-table', 'table', x));
CREATE MACRO pgf_pg_table_is_visible(id) AS (SELECT _is_visible FROM _classes WHERE _oid = id);
CREATE MACRO pgf_pg_collation_is_visible(id) AS true;
CREATE MACRO pgf_pg_type_is_visible(id) AS true;
CREATE MACRO pgf_pg_function_is_visible(id) AS true;
-- Privileges are levels: 1 for SELECT, 2 for MODIFY and 3 for ALL. Of a list of PostgreSQL's, any one suffices.
CREATE MACRO _level_needed(words) AS list_min(list_transform(string_split(lower(words), ','), lambda _word: CASE
  WHEN trim(_word) LIKE '% with grant option' OR trim(_word) IN ('references', 'trigger', 'maintain') THEN 3
  WHEN trim(_word) IN ('insert', 'update', 'delete', 'truncate', 'create') THEN 2 WHEN trim(_word) = 'select' THEN 1
  WHEN trim(_word) = 'usage' THEN 0 ELSE _missing('unknown-object', 'privilege', _word) END));
CREATE MACRO _level_held(who, id) AS if(list_contains((SELECT list(DISTINCT _holder) FROM _privileges), who::VARCHAR),
  coalesce((SELECT _level FROM _privileges WHERE _holder = who::VARCHAR AND _object = id), 0), _missing('unknown-object', 'user', who));
-- A table that the session may not read is not in its catalog, so only its own privilege on that is known.
CREATE MACRO _table_level(who, t) AS CASE WHEN t IS NULL THEN NULL
  WHEN TRY_CAST(t AS BIGINT) < 16384 OR regexp_matches(t::VARCHAR, '^"?(pg_catalog|information_schema)"?\.')
    OR _system_class(t::VARCHAR) > 0 THEN 1
  WHEN who::VARCHAR <> pgf_current_user() AND pgf_regclassin(t) IS NULL THEN NULL
  ELSE _level_held(who, coalesce(TRY_CAST(t AS BIGINT), pgf_to_regclass(t::VARCHAR))) END;
CREATE MACRO _schema_level(who, s) AS _level_held(who, coalesce(TRY_CAST(s AS BIGINT), pgf_to_regnamespace(s::VARCHAR)));
CREATE MACRO pgf_has_table_privilege(a, b) AS _table_level(pgf_current_user(), a) >= _level_needed(b),
  (a, b, c) AS _table_level(a, b) >= _level_needed(c);
CREATE MACRO pgf_has_any_column_privilege(a, b) AS pgf_has_table_privilege(a, b), (a, b, c) AS pgf_has_table_privilege(a, b, c);
CREATE MACRO pgf_has_column_privilege(a, b, c) AS pgf_has_table_privilege(a, c), (a, b, c, d) AS pgf_has_table_privilege(a, b, d);
CREATE MACRO pgf_has_schema_privilege(a, b) AS _schema_level(pgf_current_user(), a) >= _level_needed(b),
  (a, b, c) AS _schema_level(a, b) >= _level_needed(c);
CREATE MACRO pgf_has_database_privilege(a, b) AS upper(b) = 'CONNECT', (a, b, c) AS upper(c) = 'CONNECT';
CREATE MACRO pgf_pg_has_role(a, b) AS false, (a, b, c) AS false;
CREATE MACRO pgf_pg_relation_is_publishable(id) AS false;
CREATE MACRO pgf_pg_get_viewdef(id, pretty := false) AS (SELECT map(list(_oid), list(_query)) FROM _relations)[pgf_regclassin(id)];
CREATE MACRO pgf_pg_table_size(id) AS (SELECT map(list(_oid), list(_bytes)) FROM _classes)[pgf_regclassin(id)];
CREATE MACRO pgf_pg_indexes_size(id) AS 0::BIGINT;
CREATE MACRO pgf_pg_relation_size(id) AS pgf_pg_table_size(id);
CREATE MACRO pgf_pg_total_relation_size(id) AS pgf_pg_table_size(id);
CREATE MACRO pgf_pg_database_size(id) AS (SELECT coalesce(sum(_bytes), 0)::BIGINT FROM _relations);
CREATE MACRO pgf_pg_size_pretty(bytes) AS CASE WHEN abs(bytes) < 10240 THEN bytes || ' bytes'
  WHEN abs(round(bytes / 1024)) < 10240 THEN round(bytes / 1024)::BIGINT || ' kB'
  WHEN abs(round(bytes / 1024 ** 2)) < 10240 THEN round(bytes / 1024 ** 2)::BIGINT || ' MB'
  WHEN abs(round(bytes / 1024 ** 3)) < 10240 THEN round(bytes / 1024 ** 3)::BIGINT || ' GB'
  ELSE round(bytes / 1024 ** 4)::BIGINT || ' TB' END;
CREATE MACRO pgf_obj_description(id, kind := '') AS (SELECT map(list(_oid), list(_comment))
  FROM (SELECT _oid, _comment FROM _relations UNION ALL SELECT _oid, _comment FROM _schemas) WHERE _comment IS NOT NULL)[id::BIGINT];
CREATE MACRO pgf_col_description(id, n) AS (SELECT map(list((_relation << 16) + _number), list(_remark)) FROM _columns
  WHERE _remark IS NOT NULL)[(id::BIGINT << 16) + n::BIGINT];
CREATE MACRO pgf_pg_get_expr(source, id, pretty := false) AS source::VARCHAR;
CREATE MACRO pgf_pg_get_constraintdef(id, pretty := false) AS (SELECT
  CASE _letter WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' ELSE 'CHECK' END || ' (' || _body || ')'
  FROM _constraints WHERE _id = id);
CREATE MACRO pgf_pg_get_indexdef(id, n := 0, pretty := false) AS if(n = 0, (SELECT _definition FROM _indexes WHERE _id = id),
  (SELECT _quote(_column) FROM _key_columns WHERE _id = id AND _position = n));
CREATE MACRO pgf__pg_expandarray(a) AS unnest(list_transform(a, lambda _item, _index: {x: _item, n: _index::INTEGER}));

-- These describe what datasets do not have.
CREATE MACRO pgf_shobj_description(a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_stat_get_numscans(a) AS 0::BIGINT;
CREATE MACRO pgf_pg_get_triggerdef(a, pretty := false) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_tablespace_location(a) AS '';
CREATE MACRO pgf_pg_get_ruledef(a) AS NULL::VARCHAR, (a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_partkeydef(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_function_result(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_function_arguments(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_serial_sequence(a, b) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_get_statisticsobjdef_columns(a) AS NULL::VARCHAR;
CREATE MACRO pgf_pg_partition_ancestors(a) AS NULL::BIGINT;

-- pg_catalog
CREATE VIEW pg_namespace AS SELECT _oid AS oid, _schema AS nspname, _owner_id AS nspowner, NULL::VARCHAR[] AS nspacl FROM _schemas;
CREATE VIEW pg_class AS SELECT _oid AS oid, _name AS relname, _namespace AS relnamespace, 0::BIGINT AS reltype, 0::BIGINT AS reloftype,
  _owner_id AS relowner, if(_kind = 'index', 403, 0)::BIGINT AS relam,
  0::BIGINT AS reltablespace, (_bytes // 8192)::INTEGER AS relpages, -1::FLOAT AS reltuples,
  0::BIGINT AS reltoastrelid, _has_keys AS relhasindex, false AS relisshared, if(_schema = 'pg_temp', 't', 'p') AS relpersistence,
  CASE _kind WHEN 'view' THEN 'v' WHEN 'materialized view' THEN 'm' WHEN 'index' THEN 'i' ELSE 'r' END AS relkind,
  _checks::SMALLINT AS relchecks,
  false AS relhasrules, false AS relhastriggers, false AS relhassubclass, false AS relrowsecurity, false AS relforcerowsecurity,
  true AS relispopulated, 'd' AS relreplident, false AS relispartition, NULL::VARCHAR[] AS relacl, NULL::VARCHAR[] AS reloptions,
  NULL::VARCHAR AS relpartbound FROM _classes;
CREATE VIEW pg_type AS SELECT _oid AS oid, _name AS typname, 11::BIGINT AS typnamespace, 10::BIGINT AS typowner,
  _length::SMALLINT AS typlen, _length BETWEEN 1 AND 8 AS typbyval, 'b' AS typtype, _category AS typcategory, true AS typisdefined,
  ',' AS typdelim, 0::BIGINT AS typrelid, _element AS typelem, _array AS typarray, _function_of(_oid, _element, 0) AS typinput,
  _function_of(_oid, _element, 1) AS typoutput, _function_of(_oid, _element, 2) AS typreceive, _function_of(_oid, _element, 3) AS typsend,
  false AS typnotnull, 0::BIGINT AS typbasetype, -1 AS typtypmod, 0 AS typndims,
  0::BIGINT AS typcollation, NULL::VARCHAR AS typdefault FROM _types;
CREATE VIEW pg_attribute AS SELECT _relation AS attrelid, _column AS attname, _type AS atttypid, -1 AS attstattarget,
  _length::SMALLINT AS attlen, _number::SMALLINT AS attnum, (_element > 0)::INTEGER AS attndims, _modifier::INTEGER AS atttypmod,
  'p' AS attstorage, '' AS attcompression, _not_null AS attnotnull, _default IS NOT NULL AS atthasdef, '' AS attidentity,
  '' AS attgenerated, false AS attisdropped, true AS attislocal, 0 AS attinhcount, 0::BIGINT AS attcollation, NULL::VARCHAR[] AS attacl,
  NULL::VARCHAR[] AS attoptions, NULL::VARCHAR[] AS attfdwoptions
  FROM (FROM _columns UNION ALL SELECT _id, _position, _column, _type, _modifier, false, NULL, NULL FROM _key_columns WHERE _letter <> 'c')
  JOIN _types ON _oid = _type ORDER BY _relation, _number;
CREATE VIEW pg_proc AS SELECT _function AS oid, _procedure AS proname, 11::BIGINT AS pronamespace, 10::BIGINT AS proowner,
  12::BIGINT AS prolang, 'f' AS prokind, false AS proretset, _result AS prorettype, []::BIGINT[] AS proargtypes,
  NULL::BIGINT[] AS proallargtypes, NULL::VARCHAR[] AS proargmodes, NULL::VARCHAR[] AS proargnames, NULL::VARCHAR AS proargdefaults,
  _procedure AS prosrc FROM _functions;
CREATE VIEW pg_am AS SELECT 403::BIGINT AS oid, 'btree' AS amname, 'i' AS amtype;
CREATE VIEW pg_attrdef AS SELECT _relation + _number AS oid, _relation AS adrelid, _number::SMALLINT AS adnum, _default AS adbin
  FROM _columns WHERE _default IS NOT NULL;
CREATE VIEW pg_constraint AS SELECT _id AS oid, _constraint AS conname, _namespace AS connamespace, _letter AS contype,
  false AS condeferrable, false AS condeferred, true AS convalidated, _relation AS conrelid, 0::BIGINT AS contypid,
  if(_letter = 'c', 0, _id) AS conindid, 0::BIGINT AS conparentid, 0::BIGINT AS confrelid, ' ' AS confupdtype, ' ' AS confdeltype,
  ' ' AS confmatchtype, true AS conislocal, 0 AS coninhcount, _letter <> 'c' AS connoinherit, _numbers::SMALLINT[] AS conkey,
  NULL::SMALLINT[] AS confkey, if(_letter = 'c', _body, NULL) AS conbin FROM _constraints JOIN _relations ON _oid = _relation;
CREATE VIEW pg_index AS SELECT oid AS indexrelid, conrelid AS indrelid, len(conkey)::SMALLINT AS indnatts, indnatts AS indnkeyatts,
  true AS indisunique, false AS indnullsnotdistinct, contype = 'p' AS indisprimary, false AS indisexclusion, true AS indimmediate,
  false AS indisclustered, true AS indisvalid, true AS indisready, true AS indislive, false AS indisreplident, conkey AS indkey,
  list_transform(conkey, lambda k: 0::BIGINT) AS indcollation, indcollation AS indclass, indcollation::SMALLINT[] AS indoption,
  NULL::VARCHAR AS indexprs, NULL::VARCHAR AS indpred FROM pg_constraint WHERE contype <> 'c';
CREATE VIEW pg_indexes AS SELECT _schema AS schemaname, _name AS tablename, _constraint AS indexname, NULL::VARCHAR AS tablespace,
  _definition AS indexdef FROM _indexes;
CREATE VIEW pg_description AS FROM (SELECT _oid AS objoid, 1259::BIGINT AS classoid, 0 AS objsubid, _comment AS description FROM _relations
  UNION ALL SELECT _relation, 1259, _number::INTEGER, _remark FROM _columns
  UNION ALL SELECT _oid, 2615, 0, _comment FROM _schemas) WHERE description IS NOT NULL;
-- No statistics are kept, so the numbers are unknown.
CREATE VIEW pg_stat_user_tables AS SELECT _oid AS relid, _schema AS schemaname, _name AS relname, NULL::BIGINT AS seq_scan,
  NULL::BIGINT AS idx_scan, NULL::BIGINT AS n_tup_ins, NULL::BIGINT AS n_tup_upd, NULL::BIGINT AS n_tup_del, NULL::BIGINT AS n_live_tup,
  NULL::BIGINT AS n_dead_tup, NULL::TIMESTAMPTZ AS last_vacuum, NULL::TIMESTAMPTZ AS last_analyze FROM _relations WHERE _kind <> 'view';
CREATE VIEW pg_stat_all_tables AS FROM pg_stat_user_tables;
CREATE VIEW pg_database AS SELECT 1::BIGINT AS oid, _database AS datname, 10::BIGINT AS datdba, 6 AS encoding, 'c' AS datlocprovider,
  false AS datistemplate, true AS datallowconn, -1 AS datconnlimit, 1663::BIGINT AS dattablespace, 'C' AS datcollate, 'C' AS datctype,
  NULL::VARCHAR AS daticulocale, NULL::VARCHAR[] AS datacl FROM _session;
CREATE VIEW pg_tablespace AS SELECT 1663::BIGINT AS oid, 'pg_default' AS spcname;
CREATE VIEW pg_roles AS SELECT _role_id AS oid, _role AS rolname, false AS rolsuper, true AS rolinherit, false AS rolcreaterole,
  false AS rolcreatedb, true AS rolcanlogin, false AS rolreplication, -1 AS rolconnlimit, NULL::TIMESTAMPTZ AS rolvaliduntil,
  false AS rolbypassrls FROM _roles;
CREATE VIEW pg_user AS SELECT _role AS usename, _role_id AS usesysid, false AS usecreatedb, false AS usesuper FROM _roles;
CREATE VIEW pg_cursors AS SELECT _cursor AS name, _is_held AS is_holdable, false AS is_scrollable FROM _cursors;
CREATE VIEW pg_settings AS SELECT _setting AS name, _value AS setting, '' AS short_desc FROM _settings;
CREATE VIEW pg_tables AS SELECT _schema AS schemaname, _name AS tablename, _owner AS tableowner, NULL::VARCHAR AS tablespace,
  _has_keys AS hasindexes, false AS hasrules, false AS hastriggers, false AS rowsecurity FROM _relations WHERE _kind = 'table';
CREATE VIEW pg_views AS SELECT _schema AS schemaname, _name AS viewname, _owner AS viewowner, _query AS definition
  FROM _relations WHERE _kind = 'view';
CREATE VIEW pg_matviews AS SELECT _schema AS schemaname, _name AS matviewname, _owner AS matviewowner, true AS ispopulated,
  _query AS definition FROM _relations WHERE _kind = 'materialized view';
CREATE VIEW pg_get_keywords AS SELECT keyword_name AS word FROM duckdb_keywords();

-- These have no rows.
CREATE TABLE pg_auth_members (roleid BIGINT, member BIGINT);
CREATE TABLE pg_collation (oid BIGINT, collname VARCHAR, collnamespace BIGINT);
CREATE TABLE pg_conversion (oid BIGINT, conname VARCHAR, connamespace BIGINT, conforencoding INTEGER, contoencoding INTEGER);
CREATE TABLE pg_depend (classid BIGINT, objid BIGINT, objsubid INTEGER, refclassid BIGINT, refobjid BIGINT, refobjsubid INTEGER,
  deptype VARCHAR);
CREATE TABLE pg_enum (oid BIGINT, enumtypid BIGINT, enumsortorder FLOAT, enumlabel VARCHAR);
CREATE TABLE pg_extension (oid BIGINT, extname VARCHAR, extnamespace BIGINT, extversion VARCHAR);
CREATE TABLE pg_foreign_table (ftrelid BIGINT, ftserver BIGINT, ftoptions VARCHAR[]);
CREATE TABLE pg_inherits (inhrelid BIGINT, inhparent BIGINT, inhseqno INTEGER, inhdetachpending BOOLEAN);
CREATE TABLE pg_opclass (oid BIGINT, opcname VARCHAR, opcdefault BOOLEAN);
CREATE TABLE pg_policy (oid BIGINT, polname VARCHAR, polrelid BIGINT, polcmd VARCHAR, polpermissive BOOLEAN, polroles BIGINT[],
  polqual VARCHAR, polwithcheck VARCHAR);
CREATE TABLE pg_publication (oid BIGINT, pubname VARCHAR, puballtables BOOLEAN);
CREATE TABLE pg_publication_namespace (oid BIGINT, pnpubid BIGINT, pnnspid BIGINT);
CREATE TABLE pg_publication_rel (oid BIGINT, prpubid BIGINT, prrelid BIGINT, prqual VARCHAR, prattrs SMALLINT[]);
CREATE TABLE pg_range (rngtypid BIGINT, rngsubtype BIGINT, rngmultitypid BIGINT);
CREATE TABLE pg_replication_slots (slot_name VARCHAR, plugin VARCHAR, slot_type VARCHAR, datoid BIGINT, active BOOLEAN);
CREATE TABLE pg_rewrite (oid BIGINT, rulename VARCHAR, ev_class BIGINT);
CREATE TABLE pg_sequence (seqrelid BIGINT, seqstart BIGINT, seqincrement BIGINT, seqmax BIGINT, seqmin BIGINT, seqcache BIGINT,
  seqcycle BOOLEAN);
CREATE TABLE pg_shdescription (objoid BIGINT, classoid BIGINT, description VARCHAR);
CREATE TABLE pg_statistic_ext (oid BIGINT, stxrelid BIGINT, stxname VARCHAR, stxnamespace BIGINT, stxstattarget INTEGER,
  stxkind VARCHAR[]);
CREATE TABLE pg_trigger (oid BIGINT, tgrelid BIGINT, tgname VARCHAR, tgfoid BIGINT, tgtype SMALLINT, tgenabled VARCHAR,
  tgisinternal BOOLEAN, tgconstraint BIGINT);

-- information_schema. Unlike PostgreSQL's, it lists materialized views, so that tools which read only this find them.
CREATE VIEW schemata AS SELECT _database AS catalog_name, _schema AS schema_name, _owner AS schema_owner FROM _schemas, _session;
CREATE VIEW "tables" AS SELECT _database AS table_catalog, _schema AS table_schema, _name AS table_name,
  CASE WHEN _kind <> 'table' THEN 'VIEW' WHEN _schema = 'pg_temp' THEN 'LOCAL TEMPORARY' ELSE 'BASE TABLE' END AS table_type,
  if(_kind = 'table', 'YES', 'NO') AS is_insertable_into FROM _relations, _session;
CREATE VIEW views AS SELECT _database AS table_catalog, _schema AS table_schema, _name AS table_name, _query AS view_definition,
  'NONE' AS check_option, 'NO' AS is_updatable FROM _relations, _session WHERE _kind <> 'table';
CREATE VIEW "columns" AS SELECT _database AS table_catalog, _schema AS table_schema, r._name AS table_name, _column AS column_name,
  _number::INTEGER AS ordinal_position, _default AS column_default, if(_not_null, 'NO', 'YES') AS is_nullable,
  if(_element > 0, 'ARRAY', _sql) AS data_type, NULL::INTEGER AS character_maximum_length,
  NULL::INTEGER AS character_octet_length, CASE WHEN _type = 1700 THEN 10 WHEN _category = 'N' THEN 2 END AS numeric_precision_radix,
  CASE WHEN _type = 1082 THEN 0 WHEN _category IN ('D', 'T') THEN 6 END AS datetime_precision,
  NULL::VARCHAR AS character_set_catalog, NULL::VARCHAR AS character_set_schema, NULL::VARCHAR AS character_set_name,
  NULL::VARCHAR AS collation_catalog, NULL::VARCHAR AS collation_name, NULL::VARCHAR AS domain_name,
  CASE WHEN _modifier > 0 THEN _modifier >> 16 WHEN _type IN (20, 21, 23) THEN 8 * _length WHEN _type = 700 THEN 24
    WHEN _type = 701 THEN 53 END::INTEGER AS numeric_precision,
  CASE WHEN _modifier > 0 THEN (_modifier - 4) & 65535 WHEN _type IN (20, 21, 23) THEN 0 END::INTEGER AS numeric_scale,
  if(_kind = 'table', 'YES', 'NO') AS is_updatable, _database AS udt_catalog, 'pg_catalog' AS udt_schema, t._name AS udt_name,
  'NO' AS is_identity, 'NEVER' AS is_generated FROM _columns JOIN _relations r ON r._oid = _relation JOIN _types t ON t._oid = _type,
  _session ORDER BY r._name, _number;
CREATE VIEW character_sets AS SELECT 'UTF8' AS character_set_name;
CREATE VIEW table_constraints AS SELECT _database AS constraint_catalog, _schema AS constraint_schema, _constraint AS constraint_name,
  _database AS table_catalog, _schema AS table_schema, _name AS table_name,
  CASE _letter WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' ELSE 'CHECK' END AS constraint_type, 'NO' AS is_deferrable,
  'NO' AS initially_deferred, 'YES' AS enforced FROM _constraints JOIN _relations ON _oid = _relation, _session;
CREATE VIEW key_column_usage AS SELECT _database AS constraint_catalog, _schema AS constraint_schema, _constraint AS constraint_name,
  _database AS table_catalog, _schema AS table_schema, _name AS table_name, _column AS column_name, _position::INTEGER AS ordinal_position,
  NULL::INTEGER AS position_in_unique_constraint FROM _key_columns JOIN _relations ON _oid = _relation, _session WHERE _letter <> 'c';
CREATE VIEW constraint_column_usage AS SELECT _database AS table_catalog, _schema AS table_schema, _name AS table_name,
  _column AS column_name, _database AS constraint_catalog, _schema AS constraint_schema, _constraint AS constraint_name
  FROM _key_columns JOIN _relations ON _oid = _relation, _session;
CREATE VIEW check_constraints AS SELECT _database AS constraint_catalog, _schema AS constraint_schema, _constraint AS constraint_name,
  '(' || _body || ')' AS check_clause FROM _constraints JOIN _relations ON _oid = _relation, _session WHERE _letter = 'c';
CREATE TABLE routines (specific_name VARCHAR, routine_catalog VARCHAR, routine_schema VARCHAR, routine_name VARCHAR, routine_type VARCHAR,
  data_type VARCHAR);
CREATE TABLE referential_constraints (constraint_catalog VARCHAR, constraint_schema VARCHAR, constraint_name VARCHAR,
  unique_constraint_catalog VARCHAR, unique_constraint_schema VARCHAR, unique_constraint_name VARCHAR);
