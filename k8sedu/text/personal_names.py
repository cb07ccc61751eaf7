"""Tell whether a word can be a name, to rule out a wrong code page.

The wrong code page turns letters into symbols, mixes scripts within a word, or puts letters where
no language has them: nobody is called `MŸller`, `J鰎g` or `Dvoøák`.

>>> [is_misspelled(word) for word in ("Müller", "MŸller", "J鰎g", "Dvoøák", "Ayşe", "김민준")]
[False, True, True, True, False, False]

Source: the Unicode Character Database (categories and names of characters).
Left out: the spelling of languages in other scripts than Latin.
"""

import re
import unicodedata
from collections.abc import Sequence

SURNAMES = (
    "王李张刘陈杨黄赵吴周徐孙马朱胡郭何高林罗郑梁谢宋唐许韩冯邓曹彭曾肖田董袁潘于蒋蔡余杜叶程苏魏吕丁任沈姚卢姜崔钟谭陆汪范金石廖贾夏韦付方"
    "白邹孟熊秦邱江尹薛闫段雷侯龙史陶黎贺顾毛郝龚邵万钱严覃武戴莫孔向汤欧温康施文牛樊葛邢安齐易乔伍庞颜倪庄聂章鲁岳翟殷詹申关焦柳"
    "張劉陳楊黃趙吳孫馬羅鄭謝許韓馮鄧蕭葉蘇呂盧鍾譚陸賈鄒龍賀顧龔萬錢嚴湯歐龐顏莊聶魯賴簡游柯翁卓阮藍古紀連"
)
"""The family names of 90 % of Chinese people."""
KOREAN_SURNAMES = (
    "김이박최정강조윤장임한오서신권황안송류전홍고문양손배백허유남심노하곽성차주우구민진나"
)
"""The most common Korean family names."""
MAX_CHECKED_LETTERS = 100
"""Only this many letters of a word are checked, so that a huge cell takes little time."""
SCRIPTS = ("LATIN", "CJK", "HANGUL", "HALFWIDTH", "CYRILLIC", "GREEK", "HEBREW", "ARABIC", "THAI")
_JAPANESE = ("HIRAGANA", "KATAKANA", "KATAKANA-HIRAGANA", "IDEOGRAPHIC")
_WIDE_PUNCTUATION = "\u3000\xa0、，。：；！？（）【】・"
_PUNCTUATION = "·–—„“”«»…€°§"
"""Punctuation that separates words. Between two Latin letters, it is part of a garbled word."""
_WORDS = re.compile(
    r"(?:[A-Za-z@^`{|}~\\\[\]]"  # these signs can be the second byte of a Chinese character
    rf"|[^\x00-\x7f{_WIDE_PUNCTUATION}{_PUNCTUATION}]"
    rf"|(?<=[A-Za-z])[{_PUNCTUATION}](?=[A-Za-z]))+"
)
"""Matches a word, including the symbols that a wrong code page has put into it, as in `M¸ller`."""
_NAME_AFFIXES = re.compile(
    r"\b(?:[OoDdLl]|[Dd][ae]ll)[’´`](?=\w)|(?<=\w{4})’s$|(?<=[\u0400-\u04ff])’(?=\w)|^[MN][ªº]$"
)
"""Matches what names may contain besides letters, as in O’Brien, Мар’яна and Mª."""
_EMBEDDED_LATIN = re.compile(
    r"[A-Z]+(?![a-z])|[A-Za-z]+(?=[^A-Za-z]{2})|(?<=[^A-Za-z]{2})[A-Za-z]+"
)
"""Matches Latin letters that may be part of an East Asian word, as in A班 and Python课程."""
_NAME_PATTERNS = {
    "Croatian, Slovenian": r"(?:[a-zčćšž]|đ(?!$))+",
    "Czech": r"(?:[a-záčéíňóšťúýž]|(?<=[dnt])ě$|ě(?!$)|ď(?!s)|ř(?!r|e$)|(?<!^)ů)+",
    "Danish, Norwegian": r"(?:[a-zåéö]|ø(?![áíý])|(?<![aeiou])æ(?!$))+",
    "Estonian": r"(?:[a-zäöüšž]|õ(?=[a-zõ]))+",
    "French": r"(?:[a-zàâçéêôùœ]|û(?=[lnrt])|î(?=[a-z])|è(?=[b-df-hj-np-tv-z]+e|s$)|(?<=[aeouéè])[ëïü])+",
    "German, Swedish, Finnish": r"[a-zäöüßåé]+",
    "Hungarian": r"(?:[a-záéíóöúü]|[őű](?![aeo]))+",
    "Icelandic": r"(?:[a-záéíóöúý]|^þ|þ(?=[óúrj])|(?<!^)ð|(?<!i)æ(?!$))+",
    "Italian": r"[a-z]+(?:[àéìòù]|(?<![aei])è)",
    "Latvian": r"[a-zāčēģīķļņšūž]+",
    "Lithuanian": r"(?:[a-zčėįšųūž]|(?<![aeouy])[ąę](?![aeiou]))+",
    "Polish": r"(?:[a-zćłóśźż]|(?<=[^aeouy])[ąę](?![aeiou])|(?<!^)ń(?![aeiou]))+",
    "Portuguese": r"(?:[a-záàâçéêíóôú]|ã(?=[oe])|õ(?=e))+",
    "Romanian": r"(?:[a-zăşţ]|[âî](?=[a-z]))+",
    "Slovak": r"(?:[a-záäčďéíľňóôšťúýž]|[ĺŕ](?=[b-z]))+",
    "Spanish": r"(?:[a-záéíóúü]|ñ(?=[aeiouáéíóú]))+",
    "Turkish": r"(?:[a-zâçıîöşü]|(?<=[gklm])û|(?<!^)ğ)+",
    "Vietnamese": (
        r"(?:ngh?|[cgknpt]h|tr|[b-dđghk-npqr-tvx])?"
        r"(?:[aeiouyàáâăèéêíóôơùúư][\u0300-\u0323]?){1,3}(?:ch|ng|nh|[cmnpt])?"
    ),
}
"""Language → the pattern of its names: their letters, and the positions of letters that the wrong
code page produces elsewhere (`ñ` before a vowel, `ã` before o and e).
"""
_LANGUAGES = tuple(re.compile(form) for form in _NAME_PATTERNS.values())


def words_of(text: str) -> list[str]:
    """Return the different words of a text that have a character beyond ASCII."""
    return [word for word in dict.fromkeys(_WORDS.findall(text)) if not word.isascii()]


def script_of(word: str) -> str:
    """Return the script of a word, or an empty string if it has symbols or several scripts.

    >>> [script_of(word) for word in ("Jörg", "山田さくら", "Иван", "J鰎g", "M¸ller")]
    ['LATIN', 'CJK', 'CYRILLIC', '', '']
    """
    # The categories L and M are letters and combining marks.
    if not word[:1].isalpha() or any(
        unicodedata.category(character)[0] not in "LM" for character in word
    ):
        return ""
    # A Unicode name begins with the script: "CYRILLIC SMALL LETTER A".
    scripts = {unicodedata.name(letter, "?").split()[0] for letter in word} - {"COMBINING"}
    scripts = {"CJK" if script in _JAPANESE else script for script in scripts}
    return scripts.pop() if len(scripts) == 1 else ""


def is_misspelled(word: str, page: str = "") -> bool:
    """Return whether a word cannot be a name in a text with this code page."""
    word = _NAME_AFFIXES.sub("", word[:MAX_CHECKED_LETTERS])
    if re.search("[\u3040-\ud7a3]", word):  # Japanese, Chinese or Korean
        word = _EMBEDDED_LATIN.sub("", word)
    if word.isascii():
        return False
    script = script_of(word)
    if script == "LATIN":
        return _is_misspelled_latin(word)
    if script in {"CYRILLIC", "GREEK"}:
        return not (word.istitle() or word.isupper() or word.islower())
    # Korean lists are written in Hangul, so Chinese characters there suggest a wrong code page.
    return script not in SCRIPTS or (script == "CJK" and page == "cp949")


def _is_misspelled_latin(word: str) -> bool:
    # A word of only accented letters is another script in disguise: Èâàí for Иван.
    if len(word) > 2 and not any(map(str.isascii, word)):
        return True
    # A word may join names, as McDonald does, but hardly at a letter with an accent.
    after_initial = word[1:] if not word.replace("ß", "").isupper() else ""
    if any(letter.isupper() and not letter.isascii() for letter in after_initial):
        return True
    # `lower` would turn the Turkish İ into two characters.
    lower = word.replace("İ", "i").lower()
    # Between two consonants, these letters are vowels that the wrong code page has garbled.
    if re.search("[b-df-hjkmnp-tv-xz][šžľ][b-df-hj-np-tv-xz]", lower):
        return True
    return not any(language.fullmatch(lower) for language in _LANGUAGES)


def main_language_share(words: Sequence[str]) -> float:
    """Return the largest share of Latin words that one language can spell; 1 if there are none."""
    latin = [word.replace("İ", "i").lower() for word in words if script_of(word) == "LATIN"]
    counts = (sum(bool(language.fullmatch(word)) for word in latin) for language in _LANGUAGES)
    return max(counts) / len(latin) if latin else 1.0


def family_name_share(words: Sequence[str]) -> float:
    """Return the share of words that begin with a common Chinese or Korean family name."""
    return sum(word[0] in SURNAMES + KOREAN_SURNAMES for word in words) / max(1, len(words))
