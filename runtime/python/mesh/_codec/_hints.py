"""Reads annotations, also those that are texts."""

from __future__ import annotations

import ast
import collections.abc
import contextlib
import dataclasses
import functools
import inspect
import sys
import types
import typing
from typing import Any, Callable, Literal, TypeVar, Union

if sys.version_info >= (3, 14):
    import annotationlib

_UNIONS = (Union, getattr(types, "UnionType", Union))
_SPECIAL_FORMS = {"Self": Any, "LiteralString": str, "TypeGuard": bool, "TypeIs": bool}


class _OldUnions(ast.NodeTransformer):
    """Rewrites `A | B`, which Python 3.9 cannot evaluate."""

    def visit_BinOp(self, node: ast.BinOp) -> ast.AST:
        both = ast.Tuple([self.visit(node.left), self.visit(node.right)], ast.Load())
        return ast.Subscript(ast.Name("_mesh_union", ast.Load()), both, ast.Load())

    def visit_Call(self, node: ast.Call) -> ast.AST:
        return node  # its arguments are values


@functools.lru_cache(maxsize=1024)
def _compiled_hint(text: str) -> Any:
    return compile(ast.fix_missing_locations(_OldUnions().visit(ast.parse(text, mode="eval"))), "<annotation>", "eval")


def _resolved(hint: Any, names: dict[str, Any]) -> Any:
    """Returns the type that an annotation means. Raises TypeError if it has an unknown name."""
    if type(hint) is type:
        return hint

    def holder() -> None: ...

    try:
        hint = getattr(hint, "__forward_arg__", hint)
        for _ in range(2):  # the future import quotes a quoted annotation again
            if isinstance(hint, str):
                hint = eval(_compiled_hint(hint), names, {"_mesh_union": Union})
        if not typing.get_args(hint):
            return hint
        holder.__annotations__ = {"it": hint}
        return typing.get_type_hints(holder, names, {})["it"]
    except Exception as error:
        raise TypeError(f"the annotation {hint!r:.120} cannot be read ({error}); define or import its types at the"
                        " top of the module") from None


def _function_in(call: Any) -> Any:
    """Returns the function behind a partial or a callable object."""
    if type(call) is types.FunctionType:
        return call
    while isinstance(call, functools.partial):
        call = call.func
    return call if inspect.isroutine(call) or isinstance(call, type) else type(call).__call__


def _annotations_of(owner: Any) -> dict[str, Any]:
    """Returns the annotations of a function or a class. A name that only a type checker knows spoils no other one."""
    try:
        return getattr(owner, "__annotations__", {})
    except Exception:
        if sys.version_info >= (3, 14):
            return annotationlib.get_annotations(owner, format=annotationlib.Format.FORWARDREF)
        raise


def _signature_of(call: Callable[..., Any], follows_wrapped: bool) -> inspect.Signature:
    """Returns a signature, whose annotations may have names that only a type checker knows."""
    if sys.version_info >= (3, 14):
        return inspect.signature(call, follow_wrapped=follows_wrapped,
                                 annotation_format=annotationlib.Format.FORWARDREF)
    return inspect.signature(call, follow_wrapped=follows_wrapped)


def _hint_of(call: Callable[..., Any], name: str) -> Any:
    """Returns the type of a parameter, or of "return"; Any if it has none."""
    function = _function_in(call)
    if hasattr(function, "__wrapped__"):
        function = inspect.unwrap(function)
    hints = _annotations_of(function)
    return _resolved(hints[name], getattr(function, "__globals__", {})) if name in hints else Any


@functools.lru_cache(maxsize=1024)
def _field_hints(record: Any) -> dict[str, Any]:
    """Returns the types of the fields of a dataclass, a named tuple or a TypedDict."""
    hints = {}
    for base in reversed(record.__mro__):
        classes = {name: it for name, it in vars(base).items() if isinstance(it, type)}
        parameters = {it.__name__: it for it in getattr(base, "__type_params__", ())}
        module = getattr(sys.modules.get(base.__module__), "__dict__", {})
        own = vars(base).get("__annotations__") if sys.version_info < (3, 10) else _annotations_of(base)
        names = {**module, base.__name__: base, **classes, **parameters}
        hints.update({name: (it, names) for name, it in (own or {}).items()})
    fields = ([it.name for it in dataclasses.fields(record)] if dataclasses.is_dataclass(record)
              else getattr(record, "_fields", hints))
    return {name: _with_self(_resolved(*hints[name]), record) if name in hints else Any for name in fields}


def _with_self(hint: Any, record: Any) -> Any:
    """Returns the type of a field with its record in place of Self."""
    if _special_name(hint) == "Self" and not isinstance(hint, TypeVar):
        return record[record.__parameters__] if getattr(record, "__parameters__", ()) else record
    base, args = _base_and_arguments(hint)
    own = tuple(_with_self(it, record) for it in args)
    return hint if own == args else (Union if base in _UNIONS else base)[own if len(own) > 1 else own[0]]


def _special_name(form: Any) -> str:
    """Returns the name of a form of typing or typing_extensions; empty for any other type."""
    return getattr(form, "__name__", "") if type(form).__module__.startswith("typing") else ""


def _is_model(hint: Any) -> bool:
    """Returns whether a type is a model of Pydantic 2."""
    return hasattr(hint, "model_validate_json")


def _builds_itself(model: Any) -> bool:
    """Returns whether a model has its own way to take any JSON without validation, as those of API clients have."""
    return model.model_config.get("extra") == "allow" and any(
        "model_construct" in vars(it) and not it.__module__.startswith("pydantic.") for it in model.__mro__)


@functools.lru_cache(maxsize=1024)
def _has_hooks(model: Any) -> bool:
    """Returns whether code of the user takes part in the validation of a model."""
    kinds = ("model_validators", "field_validators", "root_validators", "validators")
    return bool(model.__pydantic_post_init__ or model.__pydantic_custom_init__
                or any(getattr(model.__pydantic_decorators__, it, None) for it in kinds)
                or any(hasattr(it, "func") for field in model.model_fields.values() for it in field.metadata))


@functools.lru_cache(maxsize=1024)
def _fields_left_to_dump(model: Any) -> frozenset[str]:
    """Returns the fields that a model's dump may leave out, or writes with a serializer of the user."""
    hooks = model.__pydantic_decorators__
    named = {name for it in hooks.field_serializers.values() for name in it.info.fields}
    return frozenset(name for name, field in model.model_fields.items()
                     if hooks.model_serializers or named & {name, "*"} or field.exclude
                     or getattr(field, "exclude_if", None) or any(hasattr(it, "when_used") for it in field.metadata))


def _keys_of_field(model: Any, name: str) -> list[str]:
    """Returns the keys in the JSON that a model reads a field from, or writes it to."""
    field = model.model_fields[name]
    aliases = [*getattr(field.validation_alias, "choices", [field.validation_alias]), field.serialization_alias or name]
    return [it for it in aliases if isinstance(it, str)]


def _unread_keys(record: Any) -> dict[str, str]:
    """Returns the fields of a Pydantic class that it does not read from the key that they are written to."""
    unread, is_model = {}, _is_model(record)  # a dataclass of Pydantic is written by the names of its fields
    config = record.model_config if is_model else getattr(record, "__pydantic_config__", {})
    for name, field in (record.model_fields if is_model else getattr(record, "__pydantic_fields__", {})).items():
        alias = (config.get("validate_by_alias", True) and field.validation_alias) or name
        key = (is_model and field.serialization_alias) or name
        reads_name = config.get("populate_by_name") or config.get("validate_by_name")
        if key not in getattr(alias, "choices", [alias]) and not (key == name and reads_name):
            unread[name] = key
    return unread


def _is_record(kind: Any) -> bool:
    """Returns whether a class is a dataclass, a model or a named tuple."""
    return dataclasses.is_dataclass(kind) or _is_model(kind) or hasattr(kind, "_fields")


def _is_typed_dict(kind: Any) -> bool:
    return hasattr(kind, "__total__")


def _base_and_arguments(hint: Any) -> tuple[Any, tuple[Any, ...]]:
    """Returns (list, (int,)) for list[int], and (int, ()) for int."""
    return (hint, ()) if type(hint) is type else (typing.get_origin(hint) or hint, typing.get_args(hint))


def _bare(hint: Any) -> Any:
    """Returns the type behind Annotated, Final, NewType or an alias. Self and an open type variable are Any."""
    if hint is Any or hint is object or isinstance(hint, TypeVar):
        return Any
    if type(hint) is type:
        return hint
    form = typing.get_origin(hint) or hint
    if form is typing.Annotated or form is typing.Final:
        return _bare((*typing.get_args(hint), Any)[0])
    if special := _SPECIAL_FORMS.get(_special_name(form)):
        return special
    meant = getattr(hint, "__supertype__", None) or (hasattr(form, "__value__") and _value_of_alias(form))
    return _bare(meant) if meant else hint


@functools.lru_cache(maxsize=1024)
def _value_of_alias(alias: Any) -> Any:
    """Returns the type that an alias stands for. An alias that contains itself may do so by a text."""
    with contextlib.suppress(TypeError, KeyError):
        return _resolved(alias.__value__, vars(sys.modules[alias.__module__]))
    return alias.__value__


def _options_of(hint: Any) -> list[Any]:
    """Returns the types of a union, or else the one type."""
    base, args = _base_and_arguments(hint := _bare(hint))
    return [it for option in args for it in _options_of(option)] if base in _UNIONS else [hint]


def _narrowed(hint: Any, kind: Any) -> Any:
    """Returns the type of a value that has a class and a declared type; None if these contradict each other."""
    options = [(it, *_base_and_arguments(it)) for it in _options_of(hint)]
    for option, base, args in options:
        if base is kind or (kind is dict and _is_typed_dict(base)) or (base is Literal and kind in map(type, args)):
            return option
    for _, base, args in options:
        with contextlib.suppress(TypeError):  # the base is no class
            if base is Any or base in kind.__mro__ or issubclass(kind, base):
                if not args or _is_record(kind) or not issubclass(kind, collections.abc.Collection):
                    return kind
                return types.GenericAlias(kind, (args[0], ...) if kind is tuple else args)
    return None


def _hints_of_fields(hint: Any) -> dict[str, Any]:
    """Returns the types of a record's fields, with the arguments of a generic record in place of its variables."""
    base, args = _base_and_arguments(hint)
    if not args:
        return _field_hints(base)
    variables = dict(zip(getattr(base, "__parameters__", ()), args))

    def bound(field: Any) -> Any:
        if isinstance(field, TypeVar):
            return variables.get(field, Any)
        free = getattr(field, "__parameters__", ()) if typing.get_origin(field) else ()
        return field[tuple(map(bound, free))] if free else field

    return {name: bound(it) for name, it in _field_hints(base).items()}


def _hints_of_items(hint: Any, count: int) -> tuple[Any, ...]:
    """Returns the types of a collection's items. A tuple may ask for another number of them."""
    base, args = _base_and_arguments(hint)
    if hasattr(base, "_fields"):
        return tuple(_hints_of_fields(hint).values())[:count]
    return args if base is tuple and args and args[-1] is not ... else (args or (Any,))[:1] * count


@functools.lru_cache(maxsize=1024)
def _classes_in(record: Any) -> frozenset[Any]:
    """Returns a dataclass or a model with all classes that its annotations lead to."""
    found, seen, unseen = set(), dict[int, Any](), [record]
    while unseen:
        for hint in _options_of(unseen.pop()):
            if id(hint) in seen:  # an alias may contain itself
                continue
            seen[id(hint)] = hint
            base: Any = typing.get_origin(hint) or hint
            unseen += typing.get_args(hint)
            if isinstance(base, type) and base not in found:
                found.add(base)
                if _is_model(base):
                    unseen += [it.annotation for it in typing.cast(Any, base).model_fields.values()]
                elif dataclasses.is_dataclass(base) or _is_typed_dict(base):
                    with contextlib.suppress(TypeError):  # Pydantic may know names that the module lacks
                        unseen += _field_hints(base).values()
    return frozenset(found)
