# What the chart knows about each service.
#   client, listener: the prefixes of the settings for its Kafka clients, and for the TLS of its listeners
#   ownName: the setting for the name at which its other instances, or its clients, reach one pod
#   uses: the settings for the addresses of other services
#   isSingle: its instances would not share their sessions and jobs
#   hasSecrets: it stores and reads the values of `blum secret`
#   user: whom it logs in as, if not as a user with its own name
registry: { port: 8081, client: kafkastore., listener: "", ownName: host.name, uses: {} }
connect:
  port: 8083
  client: ""
  listener: listeners.https.
  ownName: rest.advertised.host.name
  hasSecrets: true
  uses: { registry: schema.registry.url, catalog: blumfeld.catalog.url }
rest: { port: 8082, client: client., listener: "", ownName: host.name, uses: { registry: schema.registry.url } }
mqtt: { port: 1883, securePort: 8883, client: "", listener: listeners.mqtts., ownName: blumfeld.gateway.name, uses: {} }
sql:
  port: 8084
  client: client.
  listener: ""
  ownName: sql-gateway.advertised.host.name
  hasSecrets: true
  uses: { registry: schema.registry.url, catalog: blumfeld.catalog.url }
ksql:
  port: 8088
  client: ""
  listener: listeners.https.
  uses: { registry: ksql.schema.registry.url, connect: ksql.connect.url }
# Users are created at a cluster's first start, which may have been before there was a balancer or a catalog.
balancer: { port: 8089, client: "", listener: listeners.https., user: admin, uses: {} }
catalog: { port: 8181, client: "", listener: listeners.https., ownName: host.name, user: admin, uses: {} }
console:
  port: 8080
  client: ""
  listener: listeners.https.
  isSingle: true
  uses:
    registry: schema.registry.url
    catalog: blumfeld.catalog.url
    connect: blumfeld.connect.url
    rest: blumfeld.rest.url
    mqtt: blumfeld.mqtt.url
    sql: blumfeld.sql.url
    ksql: blumfeld.ksql.url
