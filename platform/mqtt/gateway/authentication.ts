// Enhanced authentication (MQTT 5, section 4.12): a login by several messages, such as SCRAM. The first one is in the CONNECT, the others are in AUTH packets.
// A client may log in again later on the same connection.
import type { AuthPacket } from "../packets/packet.ts";
import { MqttProblem, protocolError, reason } from "../packets/reason-codes.ts";
import type { ClientUser, GatewayPorts, LoginExchange } from "./ports.ts";

/** The connection whose client logs in. */
export interface AuthenticatedClient {
  readonly isClosed: boolean;
  readonly user: ClientUser | null;
  readonly channel: { readonly remoteAddress: string };
  /** Reads nothing more from the client until the returned function is called. */
  block(): () => void;
  sendAuth(code: number, method: string, data: Buffer): void;
  /** Ends the connection, and tells the client why. */
  refuse(problem: MqttProblem): void;
}

/** Called when the cluster has accepted the login. `data`: the last answer for the client. */
type LoggedIn = (user: ClientUser, data: Buffer) => void;

const noBytes = Buffer.alloc(0);

export class Authentication {
  readonly #client: AuthenticatedClient;
  readonly #ports: Pick<GatewayPorts, "beginLogin" | "audit">;
  readonly #method: string;
  /** The login that is in progress; null if none is. */
  #exchange: LoginExchange | null = null;
  /** The name in the first message of a SCRAM login, for the audit log. */
  #claimed: string | null = null;
  #onLoggedIn: LoggedIn = () => {};

  constructor(client: AuthenticatedClient, ports: Pick<GatewayPorts, "beginLogin" | "audit">, method: string) {
    this.#client = client;
    this.#ports = ports;
    this.#method = method;
  }

  /** Begins a login. Throws an MqttProblem if the gateway does not support the client's authentication method. */
  begin(data: Buffer | undefined, done: LoggedIn): void {
    this.#exchange = this.#ports.beginLogin(this.#method);
    if (this.#exchange === null)
      throw new MqttProblem(reason.badAuthenticationMethod, "logins are by password, token, certificate or SCRAM");
    this.#claimed = /,n=([^,]+)/.exec(data?.toString("utf8", 0, 512) ?? "")?.[1] ?? null;
    this.#onLoggedIn = done;
    this.#next(this.#exchange, data);
  }

  onPacket({ code, properties }: AuthPacket): void {
    const { authenticationData, authenticationMethod } = properties;
    if (authenticationMethod !== this.#method)
      throw protocolError("AUTH has another authentication method than the CONNECT");
    if (code === reason.continueAuthentication && this.#exchange !== null)
      return this.#next(this.#exchange, authenticationData);
    if (code !== reason.reAuthenticate || this.#exchange !== null)
      throw protocolError("AUTH does not fit the state of the login");
    this.begin(authenticationData, (user, data) => {
      if (user.name === this.#client.user!.name) return this.#client.sendAuth(reason.success, this.#method, data);
      this.#client.refuse(new MqttProblem(reason.notAuthorized, "the client has logged in again as another user"));
    });
  }

  close(): void {
    this.#exchange?.close();
  }

  #next(exchange: LoginExchange, data: Buffer = noBytes): void {
    const unblock = this.#client.block();
    exchange.next(data, (step) => {
      if (this.#client.isClosed) return;
      if ("code" in step) {
        if (step.code === reason.badLogin)
          this.#ports.audit.failedLogin(this.#claimed, this.#client.channel.remoteAddress);
        // `step.code` is a code for a CONNACK. A client that logs in again on its open connection gets a DISCONNECT instead, with the code "not authorized".
        const code = this.#client.user === null ? step.code : reason.notAuthorized;
        return this.#client.refuse(new MqttProblem(code, "the login was refused"));
      }
      if (step.user === null) this.#client.sendAuth(reason.continueAuthentication, this.#method, step.data);
      else {
        this.#exchange = null;
        this.#onLoggedIn(step.user, step.data);
      }
      unblock();
    });
  }
}
