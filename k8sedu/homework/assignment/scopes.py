"""Decide which names of a test are the instructor's, and which are the student's.

In Jupyter, tests and answers share all names. Here a test runs in the grader, so that a student
cannot replace `assert_equal`, a helper function or a tolerance. The instructor's notebook decides:

- Imports, functions and data from cells that are not answers are the grader's own. It runs these
  statements itself, as far as the tests need them.
- Everything that an answer binds or changes is the student's, and so is all that is computed from
  it. Classes, plots and random data are the student's, too, because both sides need the same ones.
- An import in a solution counts only if the student's notebook has it, too.
- A name that a test binds stays in the grader, unless it patches something that the answers use.

A `line` is a whole top-level `Statement`, with the names that it binds, reads and changes. Varying
data, such as random numbers, may differ between two runs. A direct test only calls the student's
functions with data (see `direct_calls`).
"""

import ast
import builtins
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from types import CodeType
from typing import NamedTuple

from k8sedu.homework.assignment.direct_calls import direct_names
from k8sedu.homework.assignment.notebook import HIDDEN, Cell, inside_region, visible
from k8sedu.homework.assignment.rewriting import is_check, rewrite_test, visible_tree
from k8sedu.homework.assignment.statements import (
    Statement,
    name_of,
    parse_without_magics,
    root_of,
    statement,
    statements,
)

FILE = re.compile(r"(?:\w[\w. -]*/)*\w[\w. -]*\.[A-Za-z]\w{0,7}")
"""Matches the path of a file below the notebook's folder."""
PLOTTING = frozenset({"matplotlib", "pylab", "seaborn", "mpl_toolkits"})
VARYING = re.compile(
    r"\bawait\b|\brandom\.(?!(?:Random|RandomState|default_rng)\([^)])|\b(?:rand[nia-z]*|sample|shuffle"
    r"|choices?|rvs|input|now|today|time|perf_counter|train_test_split|make_[a-z]+s)\("
)
"""Matches code whose result may differ between the grader and the sandbox, such as `shuffle(` or
`now(`, but not a seeded generator such as `random.Random(7)`."""
# Four ways in which a test could use a student's string as code, a path or a command.
LOADS_CODE = re.compile(r"\b(?:pickle|joblib|dill|shelve|marshal|runpy|torch\.load|\w+_pickle)\b")
USES_FILES = re.compile(r"\b(?:open|load\w*|read\w*|exists|is_?file|Path|genfromtxt|imread|stat)\(")
RUNS_TEXT = re.compile(r"\b(?:sympify|parse_expr|subprocess|system|popen|allow_pickle|doctest)\b")
OS_CALLS = re.compile(r"\b(?:os|shutil|importlib|getattr|to_csv|save\w*|query|eval)\b")
SETS_GIVEN = re.compile(r"^given(?:\[.*\])? *\|?=(?!=)|^given\.update\(", re.MULTILINE)
"""Matches `given = …`, `given["size"] = …`, `given |= …` and `given.update(…)`."""
WRITES_MODULE = re.compile(r"\s*%%(?:write)?file\s+(?:-\w\s+)?(\w+)\.py")
"""Matches `%%writefile rules.py`, and captures the module's name."""
IMPORTS_CHECKS = re.compile(
    r"^([^\S\n]*)(?:from|import)[^\S\n]+k8sedu"
    r"(?:\.(?:course|homework|quiz|slides|web)\b"
    r"|(?P<root>[^\S\n]+import)\b(?=(?:[^\n(#;]*|\s*\([^)]*)\b(?:homework|quiz|slides|web)\b))"
    r"[^\n(]*(?:\([^)]*\))?",
    re.MULTILINE,
)
"""Matches an import of the teaching tools, which do not exist in the sandbox, such as
`from k8sedu.homework import check`. Group 1 is the indentation, and the group "root" is set for the
form `from k8sedu import homework`."""
BUILTIN = frozenset(dir(builtins))
_RANDOMNESS = ""
"""A pseudo-name of the student's. Every function with a varying result counts as reading it, so
that whatever is computed with such a function becomes the student's, too.
"""


class Step(NamedTuple):
    """A statement of the instructor's between two tests. Without code, its names become the
    student's.
    """

    code: CodeType | None
    names: frozenset[str]
    source: str = ""
    is_import: bool = False


class LiveTest(NamedTuple):
    """A test cell that runs on proxies of the student's objects."""

    source: str
    visible: CodeType
    whole: CodeType
    parts: tuple[bool, ...]
    """Whether each part is hidden: False for the visible tests, then True for the hidden ones."""
    steps: tuple[Step, ...]
    answers: tuple[str, ...]
    """The names in the test that an answer binds, or that no cell binds."""
    owned: frozenset[str]
    """The student's names at this place of the notebook."""
    shared: frozenset[str]
    """The names that the test binds or deletes for the student's code."""
    hiding: frozenset[str]
    """The builtins that the notebook hides with names of its own."""
    lent: frozenset[str]
    """The names from the visible part that later cells may use."""
    definitions: tuple[tuple[str, str], ...]
    """The name and the source of each import and function in the visible part."""
    patched: tuple[tuple[str, str], ...]
    """The module and the name of each attribute that the test may replace."""
    modules: frozenset[str]
    """The modules that the test imports from the sandbox."""
    files: frozenset[str]
    inputs: frozenset[str]
    """The files that both the test and the answers name."""
    calls: Mapping[int, tuple[str, str]]
    """Line of a `check` → the text of its call, and the student's name with which it begins."""
    uses_numpy: bool
    loads_code: bool
    varying: frozenset[str]
    """The data and helpers that come from the sandbox, although no answer binds them."""
    drafts: tuple[CodeType, ...]
    """Code for listing the checks: earlier helpers, then the visible part, then the whole cell."""
    direct: frozenset[str] = frozenset()
    """The student's names, if the cell uses them only in `direct_calls`."""
    imported: Mapping[str, str] = {}
    """A name in the test that only a solution imports → that import."""
    data: frozenset[str] = frozenset()
    """The instructor's variables in the test, which the student's notebook has, too."""
    uses_system: bool = False
    """True if it may use a string as a path or a command."""


def analyze_tests(cells: Sequence[Cell], known: frozenset[str]) -> Iterator[tuple[Cell, LiveTest]]:
    """Yield each test of a notebook. `known` are the names that the cell `setup` provides.

    Raises:
        SyntaxError: a test is not valid Python.
    """
    analyzer = _ScopeAnalyzer([cell for cell in cells if cell.kind == "code"], known)
    prepared = prepared_cells(cells)
    for cell, lines in analyzer.cells:
        if cell.is_test:
            yield cell, analyzer.test(cell, lines)
        elif cell not in prepared:
            for line in lines:
                analyzer.note_import(line, cell)
                analyzer.visit(line, is_answer=cell.solution)


def _merge_sets(sets: Iterable[Iterable[str]]) -> frozenset[str]:
    return frozenset[str]().union(*sets)


def _compile_node(node: ast.stmt | ast.Module, name: str, *, optimize: int = 0) -> CodeType:
    tree = node if isinstance(node, ast.Module) else ast.Module([node], [])
    return compile(tree, f"<test {name}>", "exec", dont_inherit=True, optimize=optimize)


class _ScopeAnalyzer:
    """Walks through the instructor's notebook from top to bottom.

    `visit` and `test` must follow the order of the cells, because each updates who owns a name.
    """

    def __init__(self, cells: Sequence[Cell], setup_names: frozenset[str]) -> None:
        self.cells = [(cell, statements(cell.source)) for cell in cells]
        self._setup_names = setup_names
        self._code_lines = [
            line for cell, lines in self.cells if not cell.is_test for line in lines
        ]
        self._test_lines = [line for cell, lines in self.cells if cell.is_test for line in lines]
        self._text = "\n".join(cell.source for cell in cells)
        self._modules = dict(
            _find_imported_modules(line.node for line in (*self._code_lines, *self._test_lines))
        )
        module_writes = (WRITES_MODULE.match(cell.source) for cell in cells)
        self._sandbox_modules = PLOTTING | {match[1] for match in module_writes if match}
        """The modules that must be imported in the sandbox."""
        self._answer_names = _merge_sets(
            line.binds for cell, lines in self.cells if cell.solution for line in lines
        )
        self._mutable = _merge_sets(line.changes for line in self._code_lines if line.is_definition)
        """The globals that the notebook's functions change."""
        self._fixed = _find_immutable_names((*self._code_lines, *self._test_lines)) | {
            *self._modules,
            *setup_names,
            "given",
        }
        """The names whose objects are assumed never to change."""
        self._mutable -= self._fixed
        self._needed_by_tests = self._add_dependencies(
            _merge_sets(line.reads for line in self._test_lines)
        )
        self._student_names: set[str] = set()
        self._test_names: set[str] = set()
        """The variables that earlier tests have bound in the grader."""
        self._varying: set[str] = set()
        """The student's names that no answer binds, such as random data."""
        self._uses: dict[str, frozenset[str]] = {}
        """Name of a function of the grader's → the names that it reads."""
        self._steps: list[Step] = []
        self._earlier_code: list[CodeType] = []
        """The grader's own statements so far, which are needed to list a test's checks."""
        self._given_imports = set(setup_names)
        """The imported names that students get without writing the import."""
        self._solution_imports: dict[str, str] = {}
        self._grader_variables: set[str] = set()
        self._seeded = set(setup_names & {"SEED"})
        """`SEED`, and the random generators that are created from it."""
        self._system_users = _merge_sets(
            line.binds
            for line in (*self._code_lines, *self._test_lines)
            if line.is_definition and _uses_system(ast.unparse(line.node))
        )

    def note_import(self, line: Statement, cell: Cell) -> None:
        """Note whether students get an import, or have to write it."""
        for name in sorted(line.binds):
            self._solution_imports.pop(name, None)
        if not line.is_import:
            return
        source = ast.unparse(line.node)
        text = cell.source.split("\n")[line.node.lineno - 1]
        if not cell.solution or text in visible(cell).split("\n"):
            self._given_imports |= line.binds
        self._solution_imports |= dict.fromkeys(sorted(line.binds - self._given_imports), source)

    def _add_dependencies(self, names: frozenset[str]) -> frozenset[str]:
        """Return these names, and those that their statements need."""
        while True:
            lines = (
                line for line in self._code_lines if (line.binds | self._find_changes(line)) & names
            )
            extended = names | _merge_sets(line.reads for line in lines)
            if extended == names:
                return names
            names = extended

    def _find_changes(self, line: Statement) -> frozenset[str]:
        return frozenset() if line.is_definition else line.changes - self._fixed

    def _find_reads(self, line: Statement) -> frozenset[str]:
        """Return the names that a statement reads, with those of the functions that it calls."""
        names = line.reads
        while True:
            extended = names | _merge_sets(self._uses.get(name, ()) for name in sorted(names))
            if extended == names:
                return names
            names = extended

    def visit(self, line: Statement, *, is_answer: bool) -> None:
        """Give the names of a statement outside the tests to the grader or to the student."""
        names = line.binds | self._find_changes(line)
        source = ast.unparse(line.node)
        is_seeded = bool(line.reads & self._seeded)  # both sides draw the same numbers
        varies = not (line.is_definition or is_seeded) and VARYING.search(source) is not None
        if line.is_import:
            # The pattern captures the package after `import` or `from`.
            runs_in_grader = self._sandbox_modules.isdisjoint(re.findall(r"^\w+ (\w+)", source))
        elif isinstance(line.node, ast.ClassDef):
            # Of all classes, only test cases and judges are the grader's.
            runs_in_grader = not is_answer and re.search(r"TestCase|\bJudge\)", source) is not None
        elif line.is_definition:
            runs_in_grader = not is_answer and not line.changes & self._mutable
        else:
            reads = self._find_reads(line)
            if is_seeded:
                reads -= {_RANDOMNESS}
            is_independent = reads.isdisjoint(self._student_names | self._test_names)
            runs_in_grader = is_independent and not (is_answer or varies or names & self._mutable)
        # The statement rebinds these names, so forget what was known about them.
        is_helper = isinstance(line.node, ast.FunctionDef) or bool(line.reads & self._varying)
        self._test_names -= names
        self._varying -= names
        self._grader_variables -= names
        if not runs_in_grader:
            self._student_names |= names
            if (varies or is_helper) and not is_answer:
                self._varying |= names
            self._steps.append(Step(None, names))
            return
        self._assign_to_grader(line, names, source, is_seeded=is_seeded)

    def _assign_to_grader(
        self, line: Statement, names: frozenset[str], source: str, *, is_seeded: bool
    ) -> None:
        """Record a statement that the grader runs itself, if a test needs its names."""
        self._student_names -= line.binds
        if is_seeded and "(SEED" in source:
            self._seeded |= line.binds
        if not (line.is_import or line.is_definition):
            self._grader_variables |= names
        self._uses |= dict.fromkeys(sorted(line.binds), line.inner)
        if line.is_definition and VARYING.search(source):
            # A definition binds only its own name, which `min` takes from the set.
            self._uses[min(line.binds)] |= {_RANDOMNESS}
            self._student_names.add(_RANDOMNESS)
        if names & self._needed_by_tests or source.endswith("import *"):
            code = _compile_node(line.node, "helpers")
            self._steps.append(Step(code, names, source, line.is_import))
            self._earlier_code.append(code)

    def test(self, cell: Cell, lines: Sequence[Statement]) -> LiveTest:
        """Return a test cell, with the steps since the last one."""
        source = cell.source
        name = cell.grade_id
        visible_lines = [statement(node) for node in visible_tree(source).body]
        # Besides its own variables, a test binds the globals that its functions change.
        binds = _merge_sets(line.binds | (line.changes & line.inner) for line in lines)
        reads = _merge_sets(self._find_reads(line) for line in lines)
        free_names = reads - binds
        owned = frozenset(self._student_names) - {_RANDOMNESS}
        shared = self._find_patched_names(binds)
        answers = self._find_answer_names(reads, binds)
        visible_part = visible_tree(source)
        whole = parse_without_magics(source)
        has_checks = bool("check" in self._setup_names or IMPORTS_CHECKS.search(self._text))
        calls = dict(_find_check_calls(whole, owned | answers)) if has_checks else {}
        patched = tuple(dict.fromkeys(_find_patched_attributes(lines, self._modules)))
        student_reads = free_names & (owned | answers | self._test_names)
        is_direct = calls and not patched and direct_names(whole) == student_reads
        direct = (
            student_reads if is_direct and not student_reads & self._test_names else frozenset()
        )

        visible_part, whole = (
            rewrite_test(tree, shared=shared | owned, owned=owned, has_checks=has_checks)
            for tree in (visible_part, whole)
        )
        has_hidden_part = len(visible_lines) < len(lines) or ast.dump(visible_part) != ast.dump(
            whole
        )
        parts = [False] if any(map(_may_test, visible_lines)) else []
        if has_hidden_part:
            parts.append(True)
        # Optimizing removes the assertions, which would fail without a student's values.
        drafts = (_compile_node(tree, name, optimize=1) for tree in (visible_part, whole))

        uses_files = USES_FILES.search(source) or "to_" in source  # as in `to_csv`
        files = frozenset(_find_file_paths(lines) if uses_files else ())
        imported = {
            alias: text for alias, text in self._solution_imports.items() if alias in free_names
        }
        live = LiveTest(
            source=source,
            visible=_compile_node(visible_part, name),
            whole=_compile_node(whole, name),
            parts=tuple(parts),
            steps=tuple(self._steps),
            answers=tuple(sorted(direct or answers)),
            owned=owned,
            shared=shared,
            hiding=BUILTIN & owned,
            lent=self._find_lent_variables(source, visible_lines) - shared,
            definitions=tuple(_list_definitions(visible_lines, owned)),
            patched=patched,
            modules=self._sandbox_modules,
            files=files,
            inputs=files & frozenset(_find_file_paths(self._code_lines)),
            calls=calls,
            uses_numpy="numpy" in self._text and "random" in self._text,
            loads_code=LOADS_CODE.search(source) is not None,
            varying=free_names & self._varying,
            drafts=(*self._earlier_code, *drafts),
            direct=direct,
            imported=imported,
            data=free_names & self._grader_variables,
            uses_system=_uses_system(source) or bool(reads & self._system_users),
        )
        self._leave_test(cell, lines, binds - shared, has_hidden_part=has_hidden_part)
        return live

    def _find_lent_variables(
        self, source: str, visible_lines: Sequence[Statement]
    ) -> frozenset[str]:
        """Return the variables of a test cell that later cells may read."""
        # A variable that the hidden part mentions is not lent to later cells, unless they need it.
        hidden_words = frozenset(re.findall(r"\w+", inside_region(source, HIDDEN)))
        read_by_code = _merge_sets(line.reads for line in self._code_lines)
        variables = _merge_sets(
            line.binds for line in visible_lines if not (line.is_definition or line.is_import)
        )
        return variables - (hidden_words - read_by_code)

    def _leave_test(
        self,
        cell: Cell,
        lines: Sequence[Statement],
        local_names: frozenset[str],
        *,
        has_hidden_part: bool,
    ) -> None:
        """Record what a test leaves for later ones. Its `local_names` stay in the grader."""
        name = cell.grade_id
        for line in lines:
            self.note_import(line, cell)
            self._grader_variables -= line.binds
        # The next test may need an import from a hidden part, also in the run without these parts.
        self._steps = [
            Step(_compile_node(line.node, name), frozenset(), is_import=True)
            for line in lines
            if has_hidden_part and line.is_import and line.binds <= local_names
        ]
        self._test_names |= local_names - self._modules.keys()
        self._student_names -= local_names
        self._earlier_code += [
            _compile_node(line.node, name) for line in lines if line.is_definition or line.is_import
        ]

    def _find_patched_names(self, binds: frozenset[str]) -> frozenset[str]:
        """Return the names with which a test patches the notebook: globals that the functions of
        the notebook use, these functions themselves, and builtins.
        """
        used = _merge_sets(line.inner for line in self._code_lines)
        defined = _merge_sets(line.binds for line in self._code_lines if line.is_definition)
        imported = _merge_sets(line.binds for line in self._test_lines if line.is_import)
        patchable = (used | defined | BUILTIN) - (imported & BUILTIN)
        return binds & patchable

    def _find_answer_names(self, reads: frozenset[str], binds: frozenset[str]) -> frozenset[str]:
        """Return the names in a test that an answer binds, or that no cell binds."""
        bound = _merge_sets(
            line.binds | line.changes for line in (*self._code_lines, *self._test_lines)
        )
        has_unknown_names = (
            "import *" in self._text or "%pylab" in self._text or "%run" in self._text
        )
        unbound = frozenset() if has_unknown_names else reads - bound - BUILTIN - self._setup_names
        answered = (reads & self._answer_names) - self._test_names - self._modules.keys()
        test_variables = binds - self._student_names
        return (answered - test_variables) | (unbound - {_RANDOMNESS, "display", "get_ipython"})


def _uses_system(source: str) -> bool:
    return any(pattern.search(source) for pattern in (USES_FILES, RUNS_TEXT, LOADS_CODE, OS_CALLS))


def prepared_cells(cells: Sequence[Cell]) -> list[Cell]:
    """Return the cells that generate a student's parameters, and the fixed ones above."""
    fixed = [cell for cell in cells if cell.is_trusted]
    uses_k8sedu = any(cell.purpose or IMPORTS_CHECKS.search(cell.source) for cell in fixed)
    # Drop the locked cells after the last one that sets the parameters.
    while fixed and fixed[-1].purpose not in ("seed", "setup"):
        if uses_k8sedu and SETS_GIVEN.search(fixed[-1].source):
            break
        fixed.pop()
    return fixed


def _find_immutable_names(lines: Sequence[Statement]) -> frozenset[str]:
    """Return the names of imports, functions and constants, which no call can change."""

    def is_fixed(line: Statement) -> bool:
        is_constant = isinstance(getattr(line.node, "value", None), ast.Constant)
        return line.is_import or isinstance(line.node, ast.FunctionDef) or is_constant

    declared = (node.names for node in _walk_nodes(lines) if isinstance(node, ast.Global))
    variables = _merge_sets(line.binds for line in lines if not is_fixed(line))
    variables |= _merge_sets(declared)
    return _merge_sets(line.binds for line in lines if is_fixed(line)) - variables


def _may_test(line: Statement) -> bool:
    """Return False for a statement that only prepares tests, or describes them."""
    node = line.node
    value = node.value if isinstance(node, ast.Expr) else None
    is_idle = isinstance(value, ast.Constant) or isinstance(node, ast.Pass)
    is_idle = is_idle or (isinstance(node, ast.Assign) and not line.reads)
    # A call that reads no name but its own, such as `print("ok")`, cannot test anything.
    is_remark = value is not None and name_of(value) in ("print", "earned") and len(line.reads) < 2
    return not (is_idle or is_remark or line.is_import or line.is_definition)


def _walk_nodes(lines: Iterable[Statement]) -> Iterator[ast.AST]:
    return (node for line in lines for node in ast.walk(line.node))


def _find_imported_modules(nodes: Iterable[ast.stmt]) -> Iterator[tuple[str, str]]:
    """Yield each name that `import` binds, with its module."""
    for node in (inner for outer in nodes for inner in ast.walk(outer)):
        if not isinstance(node, ast.Import):
            continue
        for alias in node.names:
            top = alias.name.partition(".")[0]
            yield (alias.asname, alias.name) if alias.asname else (top, top)


def _find_file_paths(lines: Iterable[Statement]) -> Iterator[str]:
    texts = (node.value for node in _walk_nodes(lines) if isinstance(node, ast.Constant))
    paths = (text.removeprefix("./") for text in texts if isinstance(text, str) and len(text) < 200)
    return filter(FILE.fullmatch, paths)


def _list_definitions(
    lines: Iterable[Statement], owned: frozenset[str]
) -> Iterator[tuple[str, str]]:
    for line in lines:
        if line.is_definition or line.is_import:
            for name in sorted(line.binds - owned):
                yield name, ast.unparse(line.node)


def _find_patched_attributes(
    lines: Iterable[Statement], modules: Mapping[str, str]
) -> Iterator[tuple[str, str]]:
    """Yield the attributes of modules in `np.sum = None`, `patch(…)` and `patch.object(…)`."""
    for node in _walk_nodes(lines):
        arguments = node.args if isinstance(node, ast.Call) else []
        texts = [argument.value for argument in arguments if isinstance(argument, ast.Constant)]
        path = ""
        if isinstance(node, ast.Attribute) and not isinstance(node.ctx, ast.Load):
            path = ast.unparse(node)
        elif isinstance(node, ast.Call) and texts and name_of(node) in ("object", "setattr"):
            path = f"{ast.unparse(node.args[0])}.{texts[0]!s}"
        # Resolve the alias: `np.sum` is `numpy.sum`. Attributes of other objects do not count.
        root, _, attributes = path.partition(".")
        path = f"{modules[root]}.{attributes}" if root in modules else ""
        if texts and name_of(node) == "patch":
            path = str(texts[0])
        module, _, name = path.rpartition(".")
        is_local = module == "__main__" or path in ("sys.stdout", "sys.stderr")
        if module and not is_local and module.partition(".")[0] not in PLOTTING:
            yield module, name


def _find_check_calls(
    tree: ast.Module, owned: frozenset[str]
) -> Iterator[tuple[int, tuple[str, str]]]:
    """Yield the items of `LiveTest.calls`."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and is_check(node):
            call = getattr(node.args[1], "body", node.args[1])  # the body, if it is a lambda
            root = call
            while isinstance(root, ast.Call | ast.Attribute | ast.Subscript | ast.Await):
                root = root.func if isinstance(root, ast.Call) else root.value
            name = root_of(root)
            yield node.lineno, (ast.unparse(call), name if name in owned else "")
