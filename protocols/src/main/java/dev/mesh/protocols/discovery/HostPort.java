package dev.mesh.protocols.discovery;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of a peer, written {@code host:port}.
 *
 * @param host a name or an IP address; an IPv6 address gets brackets, as in a URL and in Pekko
 */
public record HostPort(String host, int port) {
  /** Examples of the form, for error messages. */
  public static final String EXAMPLES = "10.0.0.5:7600 or [fd00::5]:7600";

  private static final Pattern FORM =
      Pattern.compile("([^\\s:/@\\[\\]]+|\\[\\p{XDigit}*:[\\p{XDigit}:.]+(?:%\\w+)?]):(\\d{1,5})");

  public HostPort {
    host = withBrackets(host);
  }

  /** Reads an address; empty if it has another form, or if its port is not in 1 to 65535. */
  public static Optional<HostPort> parse(String text) {
    Matcher parts = FORM.matcher(text);
    return parts.matches()
        ? Optional.of(new HostPort(parts.group(1), Integer.parseInt(parts.group(2))))
            .filter(it -> it.port() >= 1 && it.port() <= 65_535)
        : Optional.empty();
  }

  /** Puts a bare IPv6 address into brackets. Returns any other host as it is. */
  public static String withBrackets(String host) {
    boolean isBare = host.indexOf(':') != host.lastIndexOf(':') && !host.startsWith("[");
    return isBare ? "[" + host + "]" : host;
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
