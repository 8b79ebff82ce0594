-- A doctor may go off call while another one stays on. Can both leave at once? That would be write skew.

-- setup
CREATE TABLE rota (shift int, doctor int, on_call int NOT NULL, PRIMARY KEY (shift, doctor));
INSERT INTO rota VALUES (:key, 1, 1), (:key, 2, 1);

-- transaction go_off_call
\set doctor random(1, 2)
SELECT count(*) AS others FROM rota WHERE shift = :key AND doctor <> :doctor AND on_call = 1 \gset
\if :others > 0
  UPDATE rota SET on_call = 0 WHERE shift = :key AND doctor = :doctor;
\endif

-- invariant one_doctor_on_call
SELECT shift FROM rota GROUP BY shift HAVING sum(on_call) = 0;
