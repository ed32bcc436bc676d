/**
 * A small bank whose accounts are keys. Begin with {@link dev.mesh.multijvm.bank.Bank}. {@link
 * dev.mesh.multijvm.bank.BankPeer} runs it at an embedded peer, and {@link
 * dev.mesh.multijvm.bank.BankWorker} runs it outside the mesh. The package uses no other test code.
 */
package dev.mesh.multijvm.bank;
