package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import java.util.concurrent.CompletionStage;

/** The HTTP endpoints with which an operator reads the records of a topic. */
final class RecordRoutes {
  private RecordRoutes() {}

  /** Returns the value to send as JSON, or the complete HTTP response for a download. */
  static CompletionStage<?> read(String endpoint, ApiRequest request, ActorSystem<?> system) {
    if (!endpoint.equals("records")) {
      throw new HttpException(StatusCodes.NOT_FOUND, "GET " + endpoint + " is not part of the API");
    }
    return RecordSearch.run(request, system);
  }
}
