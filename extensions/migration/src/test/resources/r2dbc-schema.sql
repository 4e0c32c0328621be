-- The columns that the R2DBC plugin and its projections use. Their jars have no schema.
create table event_journal (slice int not null, entity_type text not null, persistence_id text, seq_nr bigint,
  db_timestamp timestamptz not null, event_ser_id int not null, event_ser_manifest text not null,
  event_payload bytea not null, deleted boolean not null default false, writer text not null, adapter_manifest text,
  tags text[], meta_ser_id int, meta_ser_manifest text, meta_payload bytea, primary key (persistence_id, seq_nr));
create table snapshot (slice int not null, entity_type text not null, persistence_id text primary key,
  seq_nr bigint not null, write_timestamp bigint not null, ser_id int not null, ser_manifest text not null,
  snapshot bytea not null, meta_ser_id int, meta_ser_manifest text, meta_payload bytea);
create table durable_state (slice int not null, entity_type text not null, persistence_id text, revision bigint,
  db_timestamp timestamptz not null, state_ser_id int not null, state_ser_manifest text,
  state_payload bytea not null, tags text[], primary key (persistence_id, revision));
create table akka_projection_offset_store (projection_name text, projection_key text,
  current_offset varchar(255) not null, manifest varchar(32) not null, mergeable boolean, last_updated bigint,
  primary key (projection_name, projection_key));
create table akka_projection_timestamp_offset_store (projection_name text, projection_key text not null, slice int,
  persistence_id text, seq_nr bigint, timestamp_offset timestamptz, timestamp_consumed timestamptz not null,
  primary key (slice, projection_name, timestamp_offset, persistence_id, seq_nr));
create table akka_projection_management (projection_name text, projection_key text, paused boolean,
  last_updated bigint, primary key (projection_name, projection_key));
