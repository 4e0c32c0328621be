// Sends requests to the node's JSON API, which DashboardRoutes.java serves.

const SHORT_TIMEOUT_MS = 5000;
const LONG_TIMEOUT_MS = 15000;
const MAX_PARAMETER_LENGTH_IN_URI = 500;
const BAD_GATEWAY = 502;
const GATEWAY_TIMEOUT = 504;

/** The endpoints that wait for a partition's leader, and therefore get the long timeout. */
const SLOW_ENDPOINTS = ['records', 'record', 'entity', 'machine', 'parked'];

/** A failed request, with a message for the operator. */
export class ApiError extends Error {
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

/** A request to which the node did not respond, so that its effect is unknown. */
export class NoAnswerError extends ApiError {}

/** Returns the URL of an endpoint, which is also right behind a proxy that changes the path. */
export function apiUrl(endpoint, query) {
  return `${location.origin}${location.pathname.replace(/\/$/, '')}/api/${endpoint}?${query}`;
}

/** Sends a request, and returns its JSON response. Every failure is thrown as an ApiError. */
export async function request(endpoint, parameters = {}, method = 'GET') {
  const {query, headers} = encodeParameters(parameters);
  const isSlow = method !== 'GET' || SLOW_ENDPOINTS.includes(endpoint);
  const timeoutMs = isSlow ? LONG_TIMEOUT_MS : SHORT_TIMEOUT_MS;
  const signal = AbortSignal.timeout(timeoutMs);
  const noAnswer = () =>
    new NoAnswerError(
      signal.aborted
        ? `The node did not answer within ${timeoutMs / 1000} seconds.`
        : 'The node does not answer.',
    );
  const response = await fetch(apiUrl(endpoint, query), {method, headers, signal}).catch(() => {
    throw noAnswer();
  });
  const {ok, status} = response;
  const body = await response.json().catch(() => null);
  if (ok && body && !body.error) return body;
  // A reverse proxy responds in place of a node that is down, with a page of its own.
  const isFromProxy =
    status === BAD_GATEWAY || status === GATEWAY_TIMEOUT || (status >= 500 && !body);
  if (isFromProxy || (ok && !body)) throw noAnswer();
  throw new ApiError(body?.error ?? `The server answers with status ${status}.`, status);
}

/**
 * Puts short parameters into the query and long ones into headers, because the server limits the
 * length of a URI. HeaderParameters.java decodes the headers.
 */
function encodeParameters(parameters) {
  const query = new URLSearchParams();
  const headers = {};
  [...new URLSearchParams(parameters)].forEach(([name, value], index) => {
    if (`${new URLSearchParams({[name]: value})}`.length <= MAX_PARAMETER_LENGTH_IN_URI) {
      query.append(name, value);
    } else {
      const bytes = new TextEncoder().encode(`${name}=${value}`);
      headers[`tidemark-parameter-${index}`] = btoa(String.fromCharCode(...bytes));
    }
  });
  return {query, headers};
}
