-- Joins orders with their customers into a table. If a customer changes, so do the rows of all orders.
--
--   blum sql --file examples/orders-with-customers.sql                                    runs it here
--   blum sql --file examples/orders-with-customers.sql --gateway http://localhost:8083    runs it on a Flink cluster

CREATE TABLE customers (
  id INT,
  name STRING,
  city STRING,
  PRIMARY KEY (id) NOT ENFORCED
) WITH (
  'connector' = 'upsert-kafka',
  'properties.bootstrap.servers' = 'localhost:9092',
  'topic' = 'customers',
  'key.format' = 'json',
  'value.format' = 'json',
  'scan.bounded.mode' = 'latest-offset' -- The script ends with what the topics hold now. Without this option it continues with new records.
);

CREATE TABLE orders (
  id INT,
  customer INT,
  total DECIMAL(10, 2),
  PRIMARY KEY (id) NOT ENFORCED
) WITH (
  'connector' = 'upsert-kafka',
  'properties.bootstrap.servers' = 'localhost:9092',
  'topic' = 'orders',
  'key.format' = 'json',
  'value.format' = 'json',
  'scan.bounded.mode' = 'latest-offset'
);

CREATE TABLE orders_with_customers (
  id INT,
  total DECIMAL(10, 2),
  name STRING,
  city STRING,
  PRIMARY KEY (id) NOT ENFORCED
) WITH (
  'connector' = 'upsert-kafka',
  'properties.bootstrap.servers' = 'localhost:9092',
  'topic' = 'orders_with_customers',
  'key.format' = 'json',
  'value.format' = 'json'
);

INSERT INTO orders_with_customers
SELECT o.id, o.total, c.name, c.city
FROM orders AS o
JOIN customers AS c ON o.customer = c.id
ON CONFLICT DO DEDUPLICATE; -- The newest row of each key counts.

-- reads
-- customers {"id":1} {"id":1,"name":"City Library","city":"Porto"}
-- customers {"id":2} {"id":2,"name":"Harbour Bakery","city":"Bergen"}
-- orders {"id":10} {"id":10,"customer":1,"total":12.50}
-- orders {"id":11} {"id":11,"customer":2,"total":7.25}
-- orders {"id":12} {"id":12,"customer":1,"total":3.10}
-- orders {"id":13} {"id":13,"customer":3,"total":99.00}
-- customers {"id":2} {"id":2,"name":"Harbour Bakery","city":"Oslo"}
-- orders {"id":12} null
-- writes
-- orders_with_customers {"id":10} {"id":10,"total":12.5,"name":"City Library","city":"Porto"}
-- orders_with_customers {"id":11} {"id":11,"total":7.25,"name":"Harbour Bakery","city":"Oslo"}
