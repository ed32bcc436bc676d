package dev.mesh.security;

import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * A TLS engine that passes no data once the other end's key is revoked. It checks before each
 * record, because a trust manager sees neither open connections nor resumed sessions. One thread at
 * a time may use it.
 *
 * <p>Like the JDK's engine after a fatal alert, it throws once and is closed from then on. Pekko's
 * TLS stage reads again while it handles the exception, so further ones would overflow its stack.
 */
final class RevocableEngine extends SSLEngine {
  private final SSLEngine engine;
  private final RevokedKeys revoked;

  /** The list of the last check that has passed; null before the first. */
  private Set<String> checkedList;

  /** Whether data has arrived. Until then, the other end's certificate may still come. */
  private boolean hasData;

  private boolean isRefused;

  RevocableEngine(SSLEngine engine, RevokedKeys revoked) {
    this.engine = engine;
    this.revoked = revoked;
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    if (!isRefused) { // afterwards the engine is closed, and sends only its last alert
      check();
    }
    return engine.wrap(sources, offset, length, target);
  }

  @Override
  public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length)
      throws SSLException {
    if (isRefused) {
      return new SSLEngineResult(SSLEngineResult.Status.CLOSED, getHandshakeStatus(), 0, 0);
    }
    check();
    SSLEngineResult result = engine.unwrap(source, targets, offset, length);
    if (!hasData && result.bytesProduced() > 0) {
      check();
      hasData = true;
    }
    return result;
  }

  @Override
  public boolean isInboundDone() {
    return isRefused || engine.isInboundDone();
  }

  @SuppressWarnings("ReferenceEquality") // each change makes a new list
  private void check() throws SSLException {
    Set<String> list = revoked.all();
    if (list.isEmpty() || (hasData && list == checkedList)) {
      return;
    }
    Optional<String> refused =
        otherEnd(engine.getSession()).map(RevokedKeys::idOf).filter(list::contains);
    if (refused.isPresent()) {
      isRefused = true;
      engine.closeOutbound();
      throw new SSLException(
          "the key %s is revoked; give that machine a file from 'mesh keys issue' under a new name"
              .formatted(refused.get()));
    }
    checkedList = list;
  }

  /**
   * Returns the other end's certificate; empty during the handshake, and for a client without one.
   */
  private static Optional<X509Certificate> otherEnd(SSLSession session) {
    try {
      return Optional.of((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }

  // ---- the rest only forwards

  @Override
  public Runnable getDelegatedTask() {
    return engine.getDelegatedTask();
  }

  @Override
  public void closeInbound() throws SSLException {
    engine.closeInbound();
  }

  @Override
  public void closeOutbound() {
    engine.closeOutbound();
  }

  @Override
  public boolean isOutboundDone() {
    return engine.isOutboundDone();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return engine.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return engine.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    engine.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return engine.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return engine.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    engine.setEnabledProtocols(protocols);
  }

  @Override
  public SSLSession getSession() {
    return engine.getSession();
  }

  @Override
  public SSLSession getHandshakeSession() {
    return engine.getHandshakeSession();
  }

  @Override
  public void beginHandshake() throws SSLException {
    engine.beginHandshake();
  }

  @Override
  public SSLEngineResult.HandshakeStatus getHandshakeStatus() {
    return engine.getHandshakeStatus();
  }

  @Override
  public void setUseClientMode(boolean isClient) {
    engine.setUseClientMode(isClient);
  }

  @Override
  public boolean getUseClientMode() {
    return engine.getUseClientMode();
  }

  @Override
  public void setNeedClientAuth(boolean isNeeded) {
    engine.setNeedClientAuth(isNeeded);
  }

  @Override
  public boolean getNeedClientAuth() {
    return engine.getNeedClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean isWanted) {
    engine.setWantClientAuth(isWanted);
  }

  @Override
  public boolean getWantClientAuth() {
    return engine.getWantClientAuth();
  }

  @Override
  public void setEnableSessionCreation(boolean isEnabled) {
    engine.setEnableSessionCreation(isEnabled);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return engine.getEnableSessionCreation();
  }

  @Override
  public SSLParameters getSSLParameters() {
    return engine.getSSLParameters();
  }

  @Override
  public void setSSLParameters(SSLParameters parameters) {
    engine.setSSLParameters(parameters);
  }

  @Override
  public String getApplicationProtocol() {
    return engine.getApplicationProtocol();
  }
}
