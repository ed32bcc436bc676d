package dev.mesh.cli.security;

import dev.mesh.cli.client.CliException;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.client.KeyFile;
import dev.mesh.protocols.Names;
import dev.mesh.protocols.ShellWords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The folder with the certificate authority (CA) of a mesh, and the key files that it has issued.
 */
public record KeyFolder(Path path) {
  public static final String DEFAULT = "mesh-keys";

  /** The name of the first peer's certificate. */
  public static final String FIRST = "peer";

  private static final String CA = "ca";
  private static final String CA_KEY = "ca-key";
  private static final List<String> LOCAL_HOSTS = List.of("localhost", "127.0.0.1", "::1");

  /** Returns the file with the CA's certificate, which clients trust. The file is not secret. */
  public Path authority() {
    return file(CA);
  }

  Path authorityKey() {
    return file(CA_KEY);
  }

  private Path file(String name) {
    return path.resolve(name + ".pem");
  }

  /** Returns the option that leads a suggested command to this folder, after a space. */
  private String dirOption() {
    return path.toString().equals(DEFAULT) ? "" : " --dir " + ShellWords.path(path.toString());
  }

  /** Creates the CA. Never replaces an existing CA, because that would lock out all peers. */
  public void init() throws GeneralSecurityException, IOException {
    if (Files.exists(authorityKey()) || Files.exists(authority())) {
      throw new CliException(
          ExitCode.FAILED,
          "'%s' has a CA already; for another peer, run: mesh keys issue NAME%s"
              .formatted(path, dirOption()));
    }
    KeyFile keys = Authority.create().keys();
    Files.createDirectories(path);
    writeSecret(authorityKey(), keys);
    Files.writeString(authority(), new KeyFile(Optional.empty(), keys.chain()).toPem());
  }

  /**
   * Makes the key file of a peer. The certificate is valid for {@code name}, {@code hosts} and
   * loopback addresses.
   */
  public Path issue(String name, List<String> hosts, Duration lifetime)
      throws GeneralSecurityException, IOException {
    if (Files.exists(peerFile(name))) {
      throw new CliException(
          ExitCode.FAILED,
          "'%s' exists; choose another name, or run: mesh keys renew %s%s"
              .formatted(file(name), name, dirOption()));
    }
    List<String> all = new ArrayList<>(hosts);
    all.add(name);
    all.addAll(LOCAL_HOSTS);
    return write(name, all, lifetime);
  }

  /**
   * Replaces a peer's key and certificate. The new certificate is valid for the hosts of the old
   * certificate and for {@code moreHosts}.
   */
  public Path renew(String name, List<String> moreHosts, Duration lifetime)
      throws GeneralSecurityException, IOException {
    List<String> all = new ArrayList<>(moreHosts);
    for (List<?> typeAndHost :
        KeyFile.read(peerFile(name)).certificate().getSubjectAlternativeNames()) {
      all.add(typeAndHost.get(1).toString());
    }
    return write(name, all, lifetime);
  }

  private Path peerFile(String name) {
    if (!Names.isValid(name, 63, ".-")
        || !Authority.isHost(name)
        || name.equalsIgnoreCase(CA)
        || name.equalsIgnoreCase(CA_KEY)) {
      throw CliException.wrongUsage(
          "a peer cannot have the name '%s'; use the name of its machine, like node-2"
              .formatted(name));
    }
    return file(name);
  }

  private Path write(String name, List<String> hosts, Duration lifetime)
      throws GeneralSecurityException, IOException {
    if (!Files.exists(authorityKey())) {
      throw new CliException(
          ExitCode.FAILED,
          "'%s' has no CA; name its folder with --dir, or for a new mesh run: mesh keys init%s"
              .formatted(path, dirOption()));
    }
    writeSecret(
        file(name), new Authority(KeyFile.read(authorityKey())).issue(name, hosts, lifetime));
    return file(name);
  }

  /**
   * Writes a key file atomically. Only the file's owner can read it, because {@code
   * Files.createTempFile} sets owner-only permissions.
   */
  private void writeSecret(Path file, KeyFile keys) throws GeneralSecurityException, IOException {
    Path draft = Files.writeString(Files.createTempFile(path, "new-", ".tmp"), keys.toPem());
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
