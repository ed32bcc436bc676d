/** The news that a worker has for a run while that run works. Only an exact run follows them. */
export class Orders {
  /** Whether the mesh has said that the task is stopping. */
  isCancelled = false;
  /** Whether the worker stops, so that the run begins no more steps. */
  isHandingOver = false;
  /** The run sets this. */
  onCancel: (() => void) | undefined;

  noteCancel(): void {
    this.isCancelled = true;
    this.onCancel?.();
  }
}
