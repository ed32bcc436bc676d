package dev.mesh.security;

import com.typesafe.config.ConfigException;
import dev.mesh.persistence.machine.memory.MemoryLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * The keys that a peer refuses. A key is known by its name and its CA, so a revocation covers all
 * renewals of the key, and ends with a new CA. The list only grows. Thread-safe.
 *
 * <p>The shared memory brings the list to all peers. Each peer keeps a copy as a file in its data
 * folder, because its ports open before its store does.
 */
public final class RevokedKeys {
  /** The namespace of the shared memory whose keys are the ids of the revoked keys. */
  public static final String NAMESPACE = MemoryLimits.REVOKED_KEYS;

  private static final String FILE = "revoked-keys";
  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|,)CN=([^,]+)");

  private volatile Set<String> ids = Set.of();

  RevokedKeys() {}

  /** Returns the name that {@code mesh keys issue} has given to a key. */
  public static String nameOf(X509Certificate certificate) {
    return commonName(certificate.getSubjectX500Principal());
  }

  static String idOf(X509Certificate certificate) {
    return idOf(nameOf(certificate), certificate);
  }

  /** Returns the id of the key with this name from the CA that has signed {@code sibling}. */
  static String idOf(String name, X509Certificate sibling) {
    return "%s (%s)".formatted(name, commonName(sibling.getIssuerX500Principal()));
  }

  private static String commonName(X500Principal principal) {
    Matcher name = COMMON_NAME.matcher(principal.getName());
    return name.find() ? name.group(1) : principal.getName();
  }

  /** Returns whether the key with this {@linkplain PeerKeys#idOf id} is revoked. */
  public boolean contains(String id) {
    return ids.contains(id);
  }

  Set<String> all() {
    return ids;
  }

  /**
   * Adds the keys that a data folder lists.
   *
   * @throws ConfigException if the folder's list cannot be read
   */
  public void load(Path dataFolder) {
    Path file = dataFolder.resolve(FILE);
    try {
      add(read(file));
    } catch (IOException e) {
      throw new ConfigException.Generic(
          "cannot read the revoked keys in '%s' (%s); copy that file from another peer"
              .formatted(file, e),
          e);
    }
  }

  /** Refuses a key from now on, and then records it in a data folder. Waits for the disk. */
  public synchronized void revoke(String id, Path dataFolder) throws IOException {
    add(List.of(id));
    Path file = dataFolder.resolve(FILE);
    if (!read(file).contains(id)) {
      // The line break comes first, so that a torn line cannot swallow the next one.
      Files.writeString(
          file,
          "\n" + id,
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND,
          StandardOpenOption.SYNC);
    }
  }

  private synchronized void add(Collection<String> more) {
    Set<String> next = new HashSet<>(ids);
    if (next.addAll(more)) {
      ids = Set.copyOf(next);
    }
  }

  private static List<String> read(Path file) throws IOException {
    return Files.exists(file)
        ? Files.readAllLines(file).stream().filter(line -> !line.isEmpty()).toList()
        : List.of();
  }
}
