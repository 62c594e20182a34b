// `fetch` through an HTTP proxy. A request to an https address goes through a tunnel (CONNECT), so the proxy sees
// neither the login nor the data. Follows no redirects, and uses a new connection for each request.
import { request as plainRequest } from "node:http";
import { request as secureRequest } from "node:https";
import { isIP, type Socket } from "node:net";
import { connect } from "node:tls";
import type { TlsMaterial } from "@blumfeld/core/base";
import { dialOptions } from "../transport/tls-context.ts";
import { type HttpFetch, lengthHeader, send } from "./secured-fetch.ts";

export interface HttpProxy {
  readonly host: string;
  readonly port: number;
}

/** `tls` returns the certificates for the server behind the proxy. Null: those that Node.js trusts. */
export function proxiedFetch(proxy: HttpProxy, tls: (() => TlsMaterial) | null): HttpFetch {
  return async (address, { body = null, headers: given, method, signal }) => {
    const url = new URL(address);
    const headers = { ...given, ...lengthHeader(body), host: url.host };
    if (url.protocol !== "https:")
      return await send(plainRequest({ ...proxy, path: url.href, method, headers, signal, agent: false }), body);
    const host = url.hostname.replace(/^\[|\]$/g, "");
    const options = tls !== null ? dialOptions(host, tls()) : isIP(host) === 0 ? { servername: host } : {};
    const socket = await tunnel(proxy, `${url.hostname}:${url.port || 443}`, signal);
    const createConnection = () => connect({ ...options, socket, host });
    return await send(secureRequest(url, { method, headers, signal, createConnection }), body);
  };
}

function tunnel(proxy: HttpProxy, target: string, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    plainRequest({ ...proxy, method: "CONNECT", path: target, headers: { host: target }, signal, agent: false })
      .once("connect", ({ statusCode }, socket) => {
        if (statusCode === 200) return resolve(socket);
        socket.destroy();
        reject(new Error(`the proxy ${proxy.host}:${proxy.port} refused a tunnel with status ${statusCode}`));
      })
      .once("error", reject)
      .end();
  });
}
