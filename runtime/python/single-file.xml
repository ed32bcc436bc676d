<!-- Joins the modules of the package into one file, python/mesh.py in the tar.gz. The build of runtime/cli runs this. -->
<project default="join">
  <target name="join">
    <concat destfile="${mesh.python.file}" encoding="UTF-8" outputencoding="UTF-8">
      <!-- From the bottom up: a module imports only those before it. -->
      <filelist dir="mesh" files="__init__.py"/>
      <filelist dir="mesh/_core" files="_errors.py _values.py _blocks.py _modes.py _background.py _waiting.py
          _text_files.py"/>
      <filelist dir="mesh/_codec" files="_hints.py _mocks.py _class_names.py _classes.py _conversions.py
          _json_forms.py _additions.py _losses.py _defaults.py _foreign.py
          _simple.py _typed.py _kinds.py _projection.py _tagger.py _packing.py _state_parts.py _unknown_fields.py
          _identities.py"/>
      <filelist dir="mesh/_stored" files="_entries.py _entry_values.py _library_objects.py _freezer.py _thawer.py
          _old_releases.py _failures.py"/>
      <filelist dir="mesh/_http" files="_routes.py _interceptors.py _connections.py _type_fields.py _transport.py
          _headers.py _large.py _streams.py"/>
      <filelist dir="mesh/_replay/host" files="_leases.py _reports.py _run_mode.py _run.py _cache.py _kept.py"/>
      <filelist dir="mesh/_replay/history" files="_rules.py _late.py _unsent.py _history.py _notes.py _stacks.py
          _run_values.py"/>
      <filelist dir="mesh/_replay/flow" files="_names.py _scopes.py _pending.py _signals.py _variables.py _deadlines.py
          _executors.py _tries.py _graces.py _lost.py _try_note.py _steps.py _caught.py _cancellation.py _turns.py
          _mailbox.py _host.py _settling.py _flow.py _failed_attempts.py _decisions.py _undo_advice.py"/>
      <filelist dir="mesh/_replay/calls" files="_undos.py _step_calls.py _joins.py _timers.py _versions.py
          _child_handles.py _votes.py _listening.py _logging.py
          _children.py _replies.py _chunks.py _checkpoints.py _key_state.py _endings.py _continuation.py _base_task.py
          _other_tasks.py _task.py _awaiting.py _async_task.py _job.py"/>
      <filelist dir="mesh/_replay/loop" files="_event_loop.py _loop_tasks.py _loop_timers.py _race_losers.py
          _exact_host.py _exact_driver.py"/>
      <filelist dir="mesh/_release05" files="_origins.py _fingerprints.py _namesakes.py _guessed_names.py _branches.py
          _start_order.py _loop_host.py _driver.py _cleanup_cancels.py _cleanups.py _older_tasks.py"/>
      <filelist dir="mesh/_replay" files="_parking.py _exact_endings.py _execution.py _batches.py _handlers.py"/>
      <filelist dir="mesh/_checks" files="_inputs.py _traces.py _dry_run.py _dry_replay.py"/>
      <filelist dir="mesh/_clients" files="_key_order.py _task_calls.py _signal_calls.py _schedules.py _passes.py
          _handles.py _watches.py _memory.py _locks.py _client.py"/>
      <filelist dir="mesh/_workers" files="_load.py _claims.py _slots.py _evictions.py _sigterm.py _worker.py"/>
      <filterchain>
        <tokenfilter>
          <filetokenizer/>
          <replacestring from="&#13;" to=""/>
          <!-- Drops the imports between the modules. -->
          <replaceregex pattern="^from \.[.\w]+ import (\([^)]*\)|.*)\n" replace="" flags="gm"/>
          <!-- Turns the head of each later module into a heading. -->
          <replaceregex pattern='\n"""(.*)"""\n\nfrom __future__ .*' replace="&#10;&#10;&#10;# ---- \1" flags="g"/>
        </tokenfilter>
      </filterchain>
    </concat>
  </target>
</project>
