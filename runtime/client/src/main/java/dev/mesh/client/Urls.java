package dev.mesh.client;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/** Encodes text for URLs. */
@API(status = API.Status.INTERNAL)
public final class Urls {
  private Urls() {}

  /** Encodes {@code text} as one segment of a path, or one value of a query. */
  public static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
