-- Counts the visits of each page by minute. A visit may come ten seconds late.
--
--   blum sql --file examples/visits-per-minute.sql                                    runs it here
--   blum sql --file examples/visits-per-minute.sql --gateway http://localhost:8083    runs it on a Flink cluster

CREATE TABLE visits (
  page STRING,
  visitor INT,
  seen TIMESTAMP(3),
  WATERMARK FOR seen AS seen - INTERVAL '10' SECOND
) WITH (
  'connector' = 'kafka',
  'properties.bootstrap.servers' = 'localhost:9092',
  'topic' = 'visits',
  'format' = 'json',
  'scan.startup.mode' = 'earliest-offset',
  'scan.bounded.mode' = 'latest-offset' -- The script ends with what the topic holds now. Without this option it continues with new visits.
);

CREATE TABLE visits_per_minute (
  page STRING,
  since TIMESTAMP(3),
  visits BIGINT,
  visitors BIGINT,
  PRIMARY KEY (page, since) NOT ENFORCED
) WITH (
  'connector' = 'upsert-kafka',
  'properties.bootstrap.servers' = 'localhost:9092',
  'topic' = 'visits_per_minute',
  'key.format' = 'json',
  'value.format' = 'json'
);

INSERT INTO visits_per_minute
SELECT page, window_start, COUNT(*), COUNT(DISTINCT visitor)
FROM TUMBLE(TABLE visits, DESCRIPTOR(seen), INTERVAL '1' MINUTE)
GROUP BY page, window_start, window_end
ON CONFLICT DO DEDUPLICATE; -- The newest row of each key counts.

-- reads
-- visits {"page":"/tea","visitor":1,"seen":"2026-01-05 12:00:03"}
-- visits {"page":"/imprint","visitor":2,"seen":"2026-01-05 12:00:20"}
-- visits {"page":"/tea","visitor":1,"seen":"2026-01-05 12:01:02"}
-- visits {"page":"/tea","visitor":3,"seen":"2026-01-05 12:00:58"}
-- visits {"page":"/tea","visitor":3,"seen":"2026-01-05 12:01:04"}
-- visits {"page":"/tea","visitor":1,"seen":"2026-01-05 12:01:30"}
-- writes
-- visits_per_minute {"page":"/imprint","since":"2026-01-05 12:00:00"} {"page":"/imprint","since":"2026-01-05 12:00:00","visits":1,"visitors":1}
-- visits_per_minute {"page":"/tea","since":"2026-01-05 12:00:00"} {"page":"/tea","since":"2026-01-05 12:00:00","visits":2,"visitors":2}
-- visits_per_minute {"page":"/tea","since":"2026-01-05 12:01:00"} {"page":"/tea","since":"2026-01-05 12:01:00","visits":3,"visitors":2}
