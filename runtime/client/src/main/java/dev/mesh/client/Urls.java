package dev.mesh.client;

import dev.mesh.task.TaskSearch;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Encodes text for URLs. */
@API(status = API.Status.INTERNAL)
public final class Urls {
  private static final Pattern NEXT = Pattern.compile("[?&]after=([^&>]+)[^>]*>; rel=\"next\"");

  private Urls() {}

  /** Returns the parameter {@code after} of the next page in a header {@code Link}. */
  public static Optional<String> cursorIn(String link) {
    return Optional.of(NEXT.matcher(link))
        .filter(Matcher::find)
        .map(it -> URLDecoder.decode(it.group(1), StandardCharsets.UTF_8));
  }

  /**
   * Encodes {@code text} as one segment of a path, or one value of a query.
   *
   * @throws ClientException if the text has a lone surrogate
   */
  public static String encode(String text) {
    return URLEncoder.encode(checkUnicode(text), StandardCharsets.UTF_8).replace("+", "%20");
  }

  /** Checks the addresses of peers, and removes the slashes at their ends. */
  static List<URI> ofPeers(List<URI> addresses) {
    if (addresses.isEmpty()) {
      throw new ClientException(
          ClientException.Reason.INVALID,
          "there is no address; give one like http://127.0.0.1:7070");
    }
    return addresses.stream().map(Urls::ofPeer).toList();
  }

  private static URI ofPeer(URI address) {
    boolean isHttp = String.valueOf(address.getScheme()).matches("(?i)https?");
    // Below the memory's route, any path would be taken for a key.
    boolean isInMemory = String.valueOf(address.getRawPath()).matches(".*/v1/memory(/.*)?");
    if (!isHttp
        || isInMemory
        || address.getHost() == null
        || address.getRawQuery() != null
        || address.getRawFragment() != null) {
      throw new ClientException(
          ClientException.Reason.INVALID,
          "'%s' is not the address of a peer; write it like http://127.0.0.1:7070, without ? or #"
              .formatted(address));
    }
    return URI.create(address.toString().replaceFirst("/+$", ""));
  }

  /** Refuses a text that UTF-8 cannot hold, because Java would send a question mark instead. */
  static String checkUnicode(String text) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
      throw new ClientException(
          ClientException.Reason.INVALID,
          "'%.100s' has half of a surrogate pair; send whole characters".formatted(text));
    }
    return text;
  }

  /** Returns the text that follows {@link #tasks} in a list that may leave out children. */
  public static String withoutChildren(boolean isWanted) {
    return isWanted ? "&withoutChildren=true" : "";
  }

  /**
   * Returns the text that follows {@link #tasks} in a list that may have the ids of other teams.
   */
  public static String anyOwner(boolean isWanted) {
    return isWanted ? "&anyOwner=true" : "";
  }

  /** Returns the text that follows {@link #tasks} in a list that may have only stuck tasks. */
  public static String onlyStuck(boolean isWanted) {
    return isWanted ? "&stuck=true" : "";
  }

  /** Returns the path and the query that ask a peer for a page of tasks. */
  public static String tasks(TaskSearch search) {
    StringBuilder path = new StringBuilder("/v1/tasks?limit=").append(search.limit());
    search.status().ifPresent(it -> path.append("&status=").append(it.text()));
    search.kind().ifPresent(it -> path.append("&kind=").append(it));
    search.group().ifPresent(it -> path.append("&group=").append(it));
    search.idPrefix().ifPresent(it -> path.append("&idPrefix=").append(encode(it)));
    search.tags().forEach((name, it) -> path.append("&tag=").append(encode(name + "=" + it)));
    path.append(search.hasState() ? "&withState=true" : "");
    search.since().ifPresent(it -> path.append("&since=").append(it));
    search.until().ifPresent(it -> path.append("&until=").append(it));
    path.append(search.isNewestFirst() ? "&newestFirst=true" : "");
    search.after().ifPresent(it -> path.append("&after=").append(encode(it)));
    return path.toString();
  }
}
