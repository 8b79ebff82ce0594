-- A SQL workload for PostgreSQL or MySQL. hermes runs it in a schema of its own, which it drops afterwards:
--
--   hermes fuzz --target postgres --nodes 1 --nemesis none --workload ./NAME.sql --mode read-committed,serializable
--
-- To test your own server, replace --target, --nodes and --nemesis with --address postgres://app@localhost/shop.
-- The variable :key moves through fresh numbers, a few at a time, so that the clients keep colliding on new rows.

-- setup
-- These statements run once, and may be the output of pg_dump or mysqldump. One that mentions :key runs once for each key.
CREATE TABLE events (id int PRIMARY KEY, seats int NOT NULL);
CREATE TABLE tickets (event int NOT NULL, guest int NOT NULL);
CREATE INDEX tickets_by_event ON tickets (event);
INSERT INTO events VALUES (:key, 2);

-- transaction book
-- A transaction is a pgbench script. hermes adds BEGIN and COMMIT, at the isolation level of --mode.
-- Under the heading "script" instead of "transaction", each statement commits separately.
\set guest random(1, 999)
SELECT seats - (SELECT count(*) FROM tickets WHERE event = :key) AS free FROM events WHERE id = :key \gset
\if :free > 0
  INSERT INTO tickets VALUES (:key, :guest);
\endif

-- invariant not_overbooked
-- An invariant selects the rows that violate it. It is evaluated on a snapshot, during the run and at its end.
SELECT id, seats, count(*) AS sold FROM events JOIN tickets ON event = id GROUP BY id, seats HAVING count(*) > seats;
