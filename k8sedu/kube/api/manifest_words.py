"""The error of a manifest in Chinese, for the labs in which a reader edits one.

Errors are English, as those of kubectl are. What k8sedu has worded itself is translated. The words
of the API server and of the YAML parser stay, so that a reader can search for them.
"""

import re

from k8sedu.kube.api.manifest import ManifestError

INVALID_YAML = "not valid YAML: "
SYNTAX_PROBLEMS = {
    "a tab in": "缩进中有制表符（Tab），请改用空格",
    "a no-break space": "有不换行空格（U+00A0），请改用普通空格",
    "a full-width space": "有全角空格（U+3000），请改用半角空格",
    "a full-width colon": "有全角冒号（U+FF1A），请改用半角冒号加一个空格",
    "a long dash": "有破折号，请改用连字符（-）",
    "an invisible character": "有不可见的字符（如 U+200B），请删除它",
    "a curly quotation mark": '有弯引号，请改用直引号（"）',
    "a colon without a space": "冒号后面缺少空格",
    "a comment in another": "注释的写法不对，YAML 的注释以 # 开头",
    "a git merge conflict": "有 git 的合并冲突标记，请先解决冲突",
    "a key in the wrong place": "键的位置不对，可能是缩进与相邻的行不一致，或者字符串缺少引号",
    "a line whose indentation": "缩进与相邻的行不一致",
    "a line that does not belong": "这一行不属于上方列表的任何一项，请检查缩进",
    "a line that is not a key": "这一行不是键值对，键的后面要有冒号和空格",
    "a value that begins with": "值以保留字符开头，请给它加上引号",
    "did not find expected ',' or ']'": "这一行或前面缺少逗号或 ]",
    "did not find expected ',' or '}'": "这一行或前面缺少逗号或 }",
    "found unexpected document indicator": "前面有引号没有闭合",
    "found unexpected end of stream": "前面有引号没有闭合",
}
"""How a description from `yaml.typos` or from the parser begins → its translation."""
EXPECTED_VALUES = {
    "a whole number": "整数",
    "a string": "字符串",
    "a list": "列表",
    "a mapping": "映射",
    "true or false": "布尔值（true 或 false）",
}
_UNKNOWN_FIELD = re.compile(r'(?:strict decoding error: )?(unknown field "[^"]*")(.*)')
_DUPLICATE_KEY = re.compile(r'the key (".*") appears twice in one mapping')


def write_in_chinese(error: ManifestError) -> str:
    """Return an error as Chinese sentences. Of several problems, they describe the first one.

    >>> write_in_chinese(ManifestError("web.yaml", 3, "not valid YAML: a tab in the indentation"))
    '第 3 行不是有效的 YAML：缩进中有制表符（Tab），请改用空格。'
    """
    problem = error.problem.partition("\n")[0]
    line = f"第 {error.line} 行"
    if problem.startswith(INVALID_YAML):
        return f"{line}不是有效的 YAML{_translate_syntax(problem.removeprefix(INVALID_YAML))}"
    if match := _DUPLICATE_KEY.fullmatch(problem):
        return f"{line}的键 {match[1]} 在同一个映射中出现了两次。"
    if match := _UNKNOWN_FIELD.fullmatch(problem):
        return f"{line}有未知的字段（{match[1]}）。{_translate_hint(match[2])}"
    if not error.path:
        return f"{line}有错误。详细信息：{problem}"
    expected = problem.rpartition(", expected ")[2]
    if expected in EXPECTED_VALUES:
        return f"{line}的 {error.path} 应当是{EXPECTED_VALUES[expected]}。"
    if expected.startswith("a mapping with "):
        keys = expected.removeprefix("a mapping with ")
        offer = "" if keys.startswith("the fields of") else f"，可用的字段有 {keys}"
        return f"{line}的 {error.path} 应当是映射{offer}。"
    return f"{line}的 {error.path} 无效。详细信息：{problem}"


def _translate_syntax(problem: str) -> str:
    for beginning, translation in SYNTAX_PROBLEMS.items():
        if problem.startswith(beginning):
            return f"：{translation}。"
    return f"。解析器的报错：{problem}"


def _translate_hint(hint: str) -> str:
    if names := hint.partition("; did you mean ")[2]:
        return f"你是想写 {names.removesuffix('?').replace(' or ', ' 或 ')} 吗？"
    if names := hint.partition("; expected one of ")[2]:
        return f"这里可用的字段有 {names}。"
    return hint.removeprefix("; ")
