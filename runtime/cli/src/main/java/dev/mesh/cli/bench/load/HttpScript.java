package dev.mesh.cli.bench.load;

import io.netty.handler.codec.http.HttpMethod;
import java.io.IOException;

/** The requests of one client of an {@link HttpLoad}, and the checks of their answers. */
public interface HttpScript {
  /** A request, and the status code that its answer must have. */
  record Request(HttpMethod method, String target, String body, int expectedStatus) {}

  /** Returns the next request. It is also called after a request has failed. */
  Request next();

  /**
   * Checks the body of the answer to the last request, and returns whether that answer completes an
   * operation.
   *
   * @throws IOException if the answer is wrong
   */
  boolean accept(byte[] body) throws IOException;
}
