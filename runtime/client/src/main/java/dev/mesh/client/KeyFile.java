package dev.mesh.client;

import dev.mesh.causes.Causes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apiguardian.api.API;

/**
 * The contents of a PEM file from {@code mesh keys}. A peer's file has its private key, its
 * certificate, and the certificate of the mesh's certificate authority (CA). A client's file has
 * only the CA's certificate.
 *
 * @param chain the certificate chain, with the owner's certificate first and the CA's certificate
 *     last
 */
@API(status = API.Status.INTERNAL)
public record KeyFile(Optional<PrivateKey> key, List<X509Certificate> chain) {
  private static final String KEY = "PRIVATE KEY";
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z ]+)-----([^-]*)-----END \\1-----");
  private static final int PEM_COLUMNS = 64;

  /** The key store exists only in memory, so it needs no password. */
  private static final char[] NO_PASSWORD = {};

  public KeyFile {
    chain = List.copyOf(chain);
  }

  /**
   * Reads a file, and checks that its parts belong together.
   *
   * @throws KeyFileException if the file is missing or damaged
   */
  public static KeyFile read(Path file) {
    try {
      KeyFile keys = parse(TextFile.read(file).text());
      keys.checkSignatures();
      return keys;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new KeyFileException(
          "cannot use the key file '%s' (%s); make one with 'mesh keys init' or 'mesh keys issue'"
              .formatted(file, Causes.describe(e)));
    }
  }

  private static KeyFile parse(String pem) throws GeneralSecurityException {
    List<X509Certificate> chain = new ArrayList<>();
    for (byte[] block : blocks(pem, CERTIFICATE)) {
      chain.add(
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(block)));
    }
    if (chain.isEmpty()) {
      throw new GeneralSecurityException("it has no certificate");
    }
    List<byte[]> keys = blocks(pem, KEY);
    if (keys.isEmpty()) {
      return new KeyFile(Optional.empty(), chain);
    }
    KeyFactory factory = KeyFactory.getInstance(chain.get(0).getPublicKey().getAlgorithm());
    return new KeyFile(
        Optional.of(factory.generatePrivate(new PKCS8EncodedKeySpec(keys.get(0)))), chain);
  }

  /** Returns the contents of all PEM blocks of a type. */
  public static List<byte[]> blocks(String pem, String type) {
    return BLOCK
        .matcher(pem)
        .results()
        .filter(block -> block.group(1).equals(type))
        .map(block -> Base64.getMimeDecoder().decode(block.group(2)))
        .toList();
  }

  /**
   * Checks the signatures, to find mistakes that would otherwise show up only as failed TLS
   * handshakes.
   */
  private void checkSignatures() throws GeneralSecurityException {
    if (authority().getBasicConstraints() < 0) {
      throw new GeneralSecurityException("it does not end with the certificate of a CA");
    }
    for (int i = 1; i < chain.size(); i++) {
      chain.get(i - 1).verify(chain.get(i).getPublicKey());
    }
    if (key.isPresent()) {
      Signature signature =
          Signature.getInstance(
              key.get().getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA");
      signature.initSign(key.get());
      byte[] signed = signature.sign();
      signature.initVerify(certificate().getPublicKey());
      if (!signature.verify(signed)) {
        throw new GeneralSecurityException("its key does not belong to its certificate");
      }
    }
  }

  public X509Certificate certificate() {
    return chain.get(0);
  }

  /** Returns the certificate of the CA. */
  public X509Certificate authority() {
    return chain.get(chain.size() - 1);
  }

  /** Returns the earliest expiry time among the certificates. */
  public Instant expires() {
    return chain.stream()
        .map(it -> it.getNotAfter().toInstant())
        .min(Instant::compareTo)
        .orElseThrow();
  }

  /**
   * Creates a TLS context that trusts only the CA. If the file has a private key, the context also
   * presents the owner's certificate.
   */
  public SSLContext newContext() {
    try {
      KeyStore own = emptyStore();
      if (key.isPresent()) {
        own.setKeyEntry("own", key.get(), NO_PASSWORD, chain.toArray(X509Certificate[]::new));
      }
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(own, NO_PASSWORD);
      KeyStore trusted = emptyStore();
      trusted.setCertificateEntry("ca", authority());
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new KeyFileException("this JDK cannot use the keys: " + Causes.describe(e));
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  public String toPem() throws GeneralSecurityException {
    StringBuilder pem = new StringBuilder();
    key.ifPresent(it -> pem.append(block(KEY, it.getEncoded())));
    for (X509Certificate certificate : chain) {
      pem.append(block(CERTIFICATE, certificate.getEncoded()));
    }
    return pem.toString();
  }

  /** Returns a PEM block. */
  public static String block(String type, byte[] content) {
    String lines = Base64.getMimeEncoder(PEM_COLUMNS, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(type, lines, type);
  }
}
