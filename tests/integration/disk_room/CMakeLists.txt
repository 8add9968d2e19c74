baton_add_script_test(NAME disk_room SCRIPT disk_room_test.py)
