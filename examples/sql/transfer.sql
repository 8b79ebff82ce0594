-- The application computes the new balance from the one that it read. Can that lose an update?

-- setup
CREATE TABLE accounts (bank int, id int, balance int NOT NULL, PRIMARY KEY (bank, id));
INSERT INTO accounts VALUES (:key, 1, 100), (:key, 2, 100);

-- transaction transfer
\set amount random(1, 20)
SELECT balance FROM accounts WHERE bank = :key AND id = 1 \gset
\if :balance >= :amount
  UPDATE accounts SET balance = :balance - :amount WHERE bank = :key AND id = 1;
  UPDATE accounts SET balance = balance + :amount WHERE bank = :key AND id = 2;
\endif

-- invariant constant_total
SELECT bank, sum(balance) AS total FROM accounts GROUP BY bank HAVING sum(balance) <> 200;
