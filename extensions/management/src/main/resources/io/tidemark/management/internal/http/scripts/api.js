// Sends requests to the node's JSON API, which DashboardRoutes.java serves.

const SHORT_TIMEOUT_MS = 5000;
const LONG_TIMEOUT_MS = 15000;
const MAX_PARAMETER_LENGTH_IN_URI = 500;

/** The endpoints that wait for a partition's leader, and therefore get the long timeout. */
const SLOW_ENDPOINTS = ['records', 'record', 'entity', 'machine', 'parked'];

/** A failure with a message for the operator, as opposed to a node that did not respond at all. */
export class ApiError extends Error {
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}

/** Returns the URL of an endpoint, which is also right behind a proxy that changes the path. */
export function apiUrl(endpoint, query) {
  return `${location.origin}${location.pathname.replace(/\/$/, '')}/api/${endpoint}?${query}`;
}

/** Sends a request, and returns its JSON response. An error response is thrown as an ApiError. */
export async function request(endpoint, parameters = {}, method = 'GET') {
  const {query, headers} = encodeParameters(parameters);
  const isSlow = method !== 'GET' || SLOW_ENDPOINTS.includes(endpoint);
  const signal = AbortSignal.timeout(isSlow ? LONG_TIMEOUT_MS : SHORT_TIMEOUT_MS);
  const response = await fetch(apiUrl(endpoint, query), {method, headers, signal});
  const body = await response
    .json()
    .catch(() => ({error: `The server answers with status ${response.status}`}));
  if (body.error) throw new ApiError(body.error, response.status);
  return body;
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
