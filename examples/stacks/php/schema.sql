CREATE TABLE IF NOT EXISTS test.seats (name varchar(100) PRIMARY KEY, sold boolean DEFAULT false);
CREATE TABLE IF NOT EXISTS test.tickets (id serial, seat varchar(100), KEY (seat));
