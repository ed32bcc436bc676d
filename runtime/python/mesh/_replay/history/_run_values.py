"""Writes and reads the values of one run."""

from __future__ import annotations

import contextlib
import functools
from typing import Any

from ..._codec._additions import (
    _has_foreign_additions,
    _names_other_class,
    _split_additions,
    _tags_of_parts,
    _with_lineage,
)
from ..._codec._identities import _IdentityMatcher
from ..._codec._json_forms import _write_json
from ..._codec._losses import _differences, _Loss, _masked
from ..._codec._packing import _first_losses, _own_type, _pack, _Packed, _Place
from ..._codec._simple import _is_simple
from ..._codec._tagger import _Undeclared
from ..._codec._typed import _Converter
from ..._codec._unknown_fields import _log_kept_fields, _PartMatcher, _UnknownFields
from ..._core._errors import PermanentFailure, _describe, _refusal, _unmark_refusals
from ..._core._values import _MAX_VALUE_BYTES, Json, _check_size, _explaining_json
from ..._stored._failures import _freeze
from ..._stored._old_releases import _Feature
from ..host._run_mode import _RunMode
from ._history import _History
from ._notes import _Choices, _Warnings
from ._rules import _HandlerRules

_UPGRADE = "finish the upgrade of the mesh to feature level 3"
_FOREIGN_TYPES = _Loss("value", "loses the types that another language's library has added",
                       "change the state only in the language that has written it")


class _RunValues:
    """The one path of all values of a handler. Thread-safe.

    The trouble of a value ends the run, because a later run could not repeat it for the handler.
    """

    KEY_STATE = "the state of the key"

    def __init__(self, history: _History, rules: _HandlerRules, match_parts: _PartMatcher | None) -> None:
        """match_parts: None if only identity counts"""
        self.warn = _Warnings(history).add
        self.choices = _Choices(history)
        self._history = history
        self._run = history.run
        # An older task may have begun under a kind that was not strict.
        self._may_refuse_losses = history.run.mode is not _RunMode.OLDER_TASK
        self._is_strict = is_strict = rules.is_strict
        self._is_plain = history.run.acts_as_0_4 and not is_strict  # whether values are bare JSON, without a warning
        self.has_additions = history.run.has(_Feature.ADDITIONS) and not self._is_plain
        self._obstacle = "" if history.run.has(_Feature.ADDITIONS) else _UPGRADE
        self._match_parts = match_parts
        self._states_set = 0

    @functools.cached_property
    def _unknown_fields(self) -> _UnknownFields:
        return self._new_unknown_fields()

    def _new_unknown_fields(self) -> _UnknownFields:
        return _UnknownFields(self._match_parts or _IdentityMatcher())

    def write(self, value: Any, place: _Place, is_strict: bool = False) -> bytes:
        """Returns the bytes to store, or fails the task for good. is_strict: whether the receiver's kind is strict."""
        try:
            return self.checked(value, place, is_strict)
        except PermanentFailure as error:
            raise self._run.refuse(str(error)) from None

    def checked(self, value: Any, place: _Place, is_strict: bool = False, subject: str = "") -> bytes:
        """Writes like write(), but raises PermanentFailure. A subject names the value in the errors of its JSON."""
        if self._run.mode.is_exact:
            try:
                if _is_simple(value, place.hint) and len(data := place.write(value)) <= place.max_bytes:
                    return data
            except Exception:  # the long way names the fault
                pass
        place = place._replace(obstacle=self._obstacle) if self._obstacle and not place.obstacle else place
        if is_strict or self._is_strict:
            place = place._replace(undeclared=_Undeclared.ALL, may_skip_validation=self.keeps_client_objects(),
                                   only_declared=place.only_declared or self._run.mode.is_exact)
        is_plain = self._is_plain and place.is_known_to_0_4 and not is_strict
        try:
            packed = _Packed(place.write(value), []) if is_plain else _pack(value, place)
        except (TypeError, ValueError) as error:
            raise _explaining_json(subject or place.name, error) from None
        _check_size(subject or place.name, packed.data, place.max_bytes)
        return self._accept(packed, place, is_strict) if packed.losses or packed.hidden else packed.data

    def keeps_client_objects(self) -> bool:
        return self._run.mode.is_exact and self._run.has(_Feature.CLIENT_OBJECTS)

    def _accept(self, packed: _Packed, place: _Place, is_strict: bool = False) -> bytes:
        refuses = (is_strict or self._is_strict) and self._may_refuse_losses
        try:
            return packed.accept(place, refuses, self.warn)
        except ValueError as error:
            raise _refusal(str(error)) from None

    def _place_of_key_state(self) -> str:
        """Names each state of a run differently, because generated defaults are kept by their place."""
        return f"next state {self._states_set} of the key" if self._states_set else self.KEY_STATE

    def read_key_state(self, stored: bytes, hint: Any) -> Any:
        state = self.read(self._place_of_key_state(), stored, hint, is_own=True)
        if hint is not Any and not self._is_plain:
            self._unknown_fields.remember(state, stored)
        return state

    def write_key_state(self, state: Any, hint: Any, stored: bytes) -> bytes:
        """Writes a key's next state, with the fields of the stored one that its type does not know."""
        place = _Place(self.KEY_STATE, hint, _MAX_VALUE_BYTES, is_own=True)
        data, hint = self.write(state, place), _own_type(state) if hint is Any else hint
        defaults, old = self.choices.defaults_of(self._place_of_key_state()), None
        self._states_set += 1
        if self._is_plain:
            return data
        with contextlib.suppress(TypeError, ValueError):  # the next state may replace one of another type
            if place.hint is not Any or not _names_other_class(stored, type(state)):
                old = _Converter(True, defaults).read(stored, hint)
        if self._run.mode.is_exact and not stored:  # the handler has removed the state, with its unknown fields
            self._unknown_fields = self._new_unknown_fields()
        merged, losses = self._unknown_fields.merge(old, stored, state, data, hint), []
        if merged.doubts and self._is_strict and self._may_refuse_losses:
            raise self._run.wrong_version(". And ".join(it.describe(place.name) for it in _first_losses(merged.doubts)))
        if not isinstance(state, bytes) and _has_foreign_additions(stored):
            unchanged = self._new_unknown_fields()
            if self._run.mode.is_exact:
                unchanged.remember(old, stored)
            if not (defaults or any(_differences(state, old))) and (
                    merged.data == unchanged.merge(old, stored, old, data, hint).data):
                return stored
            losses.append(_FOREIGN_TYPES)
        obstacle = self._obstacle or ("make the state smaller" if len(merged.data) > place.max_bytes else "")
        losses += [_Loss(it, "is unknown to this code, and is dropped", obstacle) for it in merged.kept if obstacle]
        losses += [it for it in merged.doubts if not (obstacle and it.path in merged.kept)]
        if not obstacle:
            _log_kept_fields(merged.kept, f"the state of a key of kind '{self._run.claimed['kind']}'",
                             "read and set the state as a dict")
            is_declared = self._run.mode.is_exact and place.hint is not Any
            data = merged.data if is_declared else _with_lineage(merged.data, type(state))
            data = data if len(data) <= place.max_bytes else merged.data
        try:
            return self._accept(_Packed(data, _first_losses(losses)), place)
        except PermanentFailure as error:
            raise self._run.refuse(str(error)) from None

    def freeze(self, error: Exception, place: str) -> bytes:
        """Writes a failure in the forms that the mesh's level asks for."""
        if not (self._run.has(_Feature.FIX_MARKS) or self._run.waits_for_fix):
            _unmark_refusals(error)
        is_silent = self._is_plain or self._run.mode.is_exact
        return _freeze(error, not self._run.has(_Feature.NEW_FAILURES), self.has_additions,
                       lambda loss: None if is_silent else self.warn(f"in {place}, {loss}"),
                       keeps_models=self._run.mode.is_exact, keeps_clients=self.keeps_client_objects())

    def read(self, place: str, data: bytes, hint: Any, is_own: bool = False) -> Any:
        """Returns a value, or ends the run as a wrong version. The place names the value alike in each run."""
        try:
            return self.convert(place, data, hint, is_own)
        except ValueError as error:
            raise self._run.wrong_version(f"the handler cannot use {place}: {error}; correct its type in the code"
                                          " and retry this task, or submit a new task with a value that fits") from None

    def convert(self, place: str, data: bytes, hint: Any, is_own: bool = False) -> Any:
        """Reads like read(), but raises ValueError."""
        converter = _Converter(is_own, self.choices.defaults_of(place), self.choices.orders_sets)
        value = converter.read(data, hint)
        if self._is_plain:
            return value
        for loss in _first_losses(converter.losses) if converter.losses else ():
            if self._is_strict and self._may_refuse_losses and hint is not Any:
                raise ValueError(f"{loss.path} {loss.change}")
            self.warn(loss.describe(place))
        if converter.generated and (defaults := self._storable(place, converter.generated)):
            self.choices.keep_defaults(place, defaults)
            for path in () if self._history.is_at_end() else defaults:
                self.warn(_Loss(_masked(path), "is a default that an earlier run has not stored",
                                "check whether a finished step has used another value").describe(place))
        return value

    def misfit(self, place: str, data: bytes, hint: Any) -> str:
        """Returns why an exact run cannot convert a value; empty if it can. Stores nothing, and gives no warning.

        In a run that waits for a fix, a defect in the code of the value's class ends that run as a wrong version.
        """
        converter = _Converter(False)
        try:
            converter.read(data, hint)
        except ValueError as error:
            if converter.defects and self._run.waits_for_fix:
                raise self._run.wrong_version(
                    f"the code that reads {place} has failed with {_describe(converter.defects[0])}; correct that code,"
                    " or let it raise a ValueError for a value that does not fit") from None
            return str(error) or "the value does not fit its type"
        return next((f"{it.path} {it.change}" for it in _first_losses(converter.losses)), "")

    def _storable(self, place: str, generated: dict[str, tuple[Any, Any]]) -> Json:
        """Returns the defaults that a later run can read, and warns of the others."""
        defaults = {}
        for path, (value, hint) in generated.items():
            with contextlib.suppress(TypeError, ValueError):
                if hint is Any:  # only a part of a value can name its class
                    packed = _pack([value], _Place(path, list[Any], is_own=True, undeclared=_Undeclared.ALL))
                else:
                    packed = _pack(value, _Place(path, hint, write=_write_json, is_own=True,
                                                 undeclared=_Undeclared.ALL))
                if not (packed.losses or self._obstacle):
                    text, tags = _split_additions(packed.data)
                    defaults[path] = ([text[1:-1].decode(), _tags_of_parts(tags, 1)[0]] if hint is Any
                                      else [text.decode(), tags])
                    continue
            remedy = self._obstacle or "let the sender give it"
            self.warn(_Loss(_masked(path), "is a default that each run generates again", remedy).describe(place))
        return defaults
