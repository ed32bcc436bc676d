package dev.mesh.task.service;

import dev.mesh.persistence.CheckedConfig;
import dev.mesh.task.InvalidTaskException;
import java.net.URI;
import java.util.Optional;
import java.util.Set;

/**
 * The settings of {@code mesh.tasks.notify}, which {@code reference.conf} explains.
 *
 * @param hosts the hosts that this peer may call
 */
public record NotifySettings(Set<String> hosts, String secret) {
  private static final int SHORTEST_SECRET = 16;

  static NotifySettings of(CheckedConfig notify) {
    Set<String> hosts = Set.copyOf(notify.config().getStringList("hosts"));
    String secret = notify.config().getString("secret");
    if (!hosts.isEmpty() && secret.length() < SHORTEST_SECRET) {
      throw notify.refusal(
          "secret",
          "shorter than " + SHORTEST_SECRET + " characters",
          "the hosts need it to check who calls them; give the same one to all peers");
    }
    return new NotifySettings(hosts, secret);
  }

  /** Returns the reason why this peer must not call a URL; empty if the URL is allowed. */
  public Optional<InvalidTaskException> refusal(URI url) {
    return hosts.contains(url.getHost())
        ? Optional.empty()
        : Optional.of(
            new InvalidTaskException(
                "the mesh may not call %s; add '%s' to mesh.tasks.notify.hosts of all peers"
                    .formatted(url, url.getHost())));
  }
}
