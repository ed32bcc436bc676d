package dev.mesh.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.mesh.client.KeyFile;
import dev.mesh.client.KeyFileException;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Diagnosis.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * The key file of a running peer. When the file changes, new connections use the new certificate,
 * and existing connections stay open. If the new file is unusable, the old keys stay in use.
 * Thread-safe.
 */
public final class PeerKeys {
  public static final String SETTING = "mesh.security.keys";

  private static final String DATA_FOLDER = "mesh.data-dir";
  private static final Duration WARN_BEFORE = Duration.ofDays(14);

  /**
   * One shared instance for each key file, so that all actor systems in this JVM use the same
   * version of the keys.
   */
  private static final Map<Path, PeerKeys> IN_USE = new ConcurrentHashMap<>();

  private final Path file;
  private final RevokedKeys revoked = new RevokedKeys();
  private Optional<FileTime> modified;
  private KeyFile loaded; // null until the constructor has read the file
  private SSLContext context;

  /** Why the latest version of the file is not in use. */
  private Optional<String> refusal = Optional.empty();

  private PeerKeys(Path file) {
    this.file = file;
    this.modified = lastModified();
    load();
  }

  /**
   * Returns the keys in the file that {@value #SETTING} names; empty if security is off.
   *
   * @throws ConfigException if a peer cannot use the file
   */
  public static Optional<PeerKeys> of(Config config) {
    try {
      Optional<PeerKeys> keys =
          Optional.of(config.getString(SETTING))
              .filter(name -> !name.isEmpty())
              .map(name -> IN_USE.computeIfAbsent(Path.of(name), PeerKeys::new));
      if (keys.isPresent() && !config.getString(DATA_FOLDER).isBlank()) {
        keys.get().revoked.load(Path.of(config.getString(DATA_FOLDER)));
      }
      return keys;
    } catch (KeyFileException e) {
      throw new ConfigException.Generic(e.getMessage(), e);
    }
  }

  /**
   * Creates the TLS engine for the server side of a connection. The caller decides whether clients
   * need a certificate.
   */
  public SSLEngine newServerEngine() {
    return newEngine(false);
  }

  /**
   * Creates the TLS engine for the client side. The engine accepts every certificate signed by the
   * CA, and does not verify the host name.
   */
  SSLEngine newClientEngine() {
    return newEngine(true);
  }

  private synchronized SSLEngine newEngine(boolean isClient) {
    loadIfChanged();
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(isClient);
    engine.setEnabledProtocols(new String[] {"TLSv1.3"});
    return new RevocableEngine(engine, revoked);
  }

  /** Returns the keys that all engines of this object refuse. */
  public RevokedKeys revoked() {
    return revoked;
  }

  /** Returns the name of the key in use. */
  public synchronized String name() {
    loadIfChanged();
    return RevokedKeys.nameOf(loaded.certificate());
  }

  /** Returns the id under which {@link RevokedKeys} lists a key of this peer's CA. */
  public synchronized String idOf(String name) {
    return RevokedKeys.idOf(name, loaded.certificate());
  }

  /** Warns if the file is unusable, or if the certificate expires within 14 days. */
  public synchronized List<Finding> warnings(PeerId peer, Instant now) {
    if (refusal.isPresent()) {
      modified = Optional.empty(); // read again: fixing permissions does not change the mtime
    }
    loadIfChanged();
    List<Finding> warnings = new ArrayList<>();
    refusal.ifPresent(why ->
        warnings.add(
            new Finding(
                "%s cannot load its key file and still uses its old keys".formatted(peer), why)));
    if (now.plus(WARN_BEFORE).isAfter(loaded.expires())) {
      warnings.add(
          new Finding(
              "the certificate of %s is valid only until %s".formatted(peer, loaded.expires()),
              "run 'mesh keys renew NAME', and copy the new file over %s; the peer needs no restart"
                  .formatted(file)));
    }
    return warnings;
  }

  private void loadIfChanged() {
    Optional<FileTime> latest = lastModified();
    if (!latest.equals(modified)) {
      modified = latest;
      try {
        load();
        refusal = Optional.empty();
      } catch (KeyFileException e) {
        refusal = Optional.of(e.getMessage());
      }
    }
  }

  private Optional<FileTime> lastModified() {
    try {
      return Optional.of(Files.getLastModifiedTime(file));
    } catch (IOException e) {
      return Optional.empty(); // load() gives the reason
    }
  }

  private void load() {
    KeyFile keys = KeyFile.read(file);
    if (keys.key().isEmpty() || keys.chain().size() == 1) {
      throw new KeyFileException(
          "'%s' is not the key file of a peer; make one with 'mesh keys issue NAME'"
              .formatted(file));
    }
    if (keys.expires().isBefore(Instant.now())) {
      throw new KeyFileException(
          "the certificate in '%s' expired at %s; run 'mesh keys renew NAME'"
              .formatted(file, keys.expires()));
    }
    if (loaded != null && !loaded.authority().equals(keys.authority())) {
      throw new KeyFileException(
          "'%s' now comes from another CA; put the old file back, or restart all peers with files of the new CA"
              .formatted(file));
    }
    context = keys.newContext();
    loaded = keys;
  }
}
