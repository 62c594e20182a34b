// The connection of the RabbitMQ connectors, and its settings.

import { type Config, hostPlace, type Place, pluginSetting, type SettingsOf, tlsOptions } from "@blumfeld/connect";
import { connectionFailureClass, type FailureClass, withFailureClass } from "@blumfeld/core/base";
import { high, otherOptions, password } from "@blumfeld/core/settings";
import { dialOptions, keepAliveMs, outgoingOptions } from "@blumfeld/host/transport";
import type { ConfirmChannel } from "amqplib";
import { licenceSettings } from "../base/other-options.ts";
import { choice, count, text } from "../base/short-settings.ts";
import { tlsFrom } from "../base/tls.ts";

export const connectionSettings = {
  "rabbitmq.host": text("localhost", "The server.", { leadsTo: "address" }),
  "rabbitmq.port": count(5672, 1, "Its port."),
  "rabbitmq.username": text("guest", "The user."),
  "rabbitmq.password": pluginSetting(password("guest", high), "The password."),
  "rabbitmq.virtual.host": text("/", "The virtual host."),
  "rabbitmq.security.protocol": choice(["PLAINTEXT", "SSL"], "SSL: TLS, with the options rabbitmq.https.ssl.…"),
  "rabbitmq.connection.timeout.ms": count(60_000, 0, "The longest wait for a connection."),
  "rabbitmq.requested.heartbeat.seconds": count(60, 0, "The heartbeat timeout."),
  ...licenceSettings,
  ...tlsOptions("rabbitmq.https."),
  ...otherOptions({
    refused: { "rabbitmq.ssl": ["write rabbitmq.security.protocol=SSL", "false"] },
    withoutEffect: {
      "rabbitmq.*.recovery.*": "the worker restarts a task that has lost its connection",
      "rabbitmq.requested.*.max": "the driver negotiates it",
      "rabbitmq.handshake.timeout.ms": "rabbitmq.connection.timeout.ms covers the handshake",
      "rabbitmq.shutdown.timeout.ms": "the worker limits how long a task may take to stop",
    },
  }),
};

export const places = (config: Config): Place[] => [
  hostPlace("rabbitmq.host", config["rabbitmq.host"]?.trim() ?? "localhost", Number(config["rabbitmq.port"] ?? 5672)),
];

/** Connects, opens a channel and runs `prepare` on it. The result's `check` throws once the channel is lost. */
export async function connect(
  own: Pick<SettingsOf<typeof connectionSettings>, "get">,
  config: Config,
  prepare: (channel: ConfirmChannel) => Promise<unknown>,
) {
  const { default: amqp } = await import("amqplib");
  const hostname = own.get("rabbitmq.host");
  const port = own.get("rabbitmq.port");
  const isSecure = own.get("rabbitmq.security.protocol").toUpperCase() === "SSL";
  const tls = isSecure ? tlsFrom(config, "rabbitmq.https.") : null;
  const connecting = amqp.connect(
    {
      protocol: isSecure ? "amqps" : "amqp",
      hostname,
      port,
      username: own.get("rabbitmq.username"),
      password: own.get("rabbitmq.password"),
      vhost: encodeURIComponent(own.get("rabbitmq.virtual.host")),
      heartbeat: own.get("rabbitmq.requested.heartbeat.seconds"),
    },
    {
      ...(tls && (dialOptions(hostname, tls) as object)),
      ...outgoingOptions,
      keepAlive: true,
      keepAliveDelay: keepAliveMs,
      timeout: own.get("rabbitmq.connection.timeout.ms"),
    },
  );
  const connection = await connecting.catch((error: Error) => Promise.reject(withFailureClass(error, classOf(error))));
  let isOpen = true;
  let failure = null as Error | null;
  let isClosing = false;
  const onFailure = (given?: Error): void => {
    const error = given ?? new Error("the connection is closed");
    failure ??= withFailureClass(new Error(`RabbitMQ at ${hostname}:${port}: ${error.message}`), classOf(error));
  };
  connection.on("error", onFailure);
  connection.on("close", (error?: Error) => {
    isOpen = false;
    onFailure(error);
  });
  try {
    const channel = await connection.createConfirmChannel();
    channel.on("error", onFailure);
    await prepare(channel);
    return {
      channel,
      /** The driver throws if a channel is used while it closes. */
      isUsable: () => failure === null && !isClosing,
      check(): void {
        if (failure !== null) throw failure;
      },
      async close(): Promise<void> {
        isClosing = true;
        // Closing the channel first delivers its last acknowledgements.
        if (failure === null) await channel.close();
        if (isOpen) await connection.close();
      },
    };
  } catch (error) {
    if (isOpen) await connection.close();
    throw error;
  }
}

/** AMQP's reply code for a server that shuts down. */
const connectionForced = 320;

function classOf({ code, message }: Error & { readonly code?: number | string }): FailureClass {
  if (typeof code === "number") return code === connectionForced ? "unavailable" : "configuration";
  // The driver gives no code to a refused login or virtual host.
  return /ACCESS.REFUSED|ConnectionOpenOk/.test(message) ? "configuration" : connectionFailureClass(code);
}
