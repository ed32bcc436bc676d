package dev.mesh.wire;

import org.apiguardian.api.API;

/** The words of the forms of a request that a proxy neither changes nor repeats. */
@API(status = API.Status.INTERNAL)
public final class SafeForm {
  /** Stands in a path for a name that the query has. */
  public static final String PLACEHOLDER = "*";

  /** The query parameter with the name for the next placeholder. */
  public static final String SEGMENT = "segment";

  /** The query parameter that lets a POST stand for a PUT or a DELETE. */
  public static final String METHOD = "method";

  /** A header in each answer of a peer that knows these forms. */
  public static final String API_HEADER = "Mesh-Api";

  public static final String API_VERSION = "2";

  private SafeForm() {}
}
